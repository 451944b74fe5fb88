{{- if include "gantry-proxy.readsIdentities" . }}
# Makes the pods' Envoy send each client's SPIFFE ID in a PROXY header. It covers every port but the admin port, also
# those that no Service lists: where Envoy sends no header, a client could send its own.
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata:
  name: {{ include "gantry-proxy.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # Pods trust the header until they have stopped, which is after Helm has finished.
spec:
  workloadSelector:
    labels:
      {{- include "gantry-proxy.selector" . | nindent 6 }}
      gantry/istio-identities: "true" # Older pods of a rolling update would reject the header.
  configPatches:
    - applyTo: NETWORK_FILTER
      match:
        context: SIDECAR_INBOUND
        listener: {filterChain: {filter: {name: envoy.filters.network.tcp_proxy}}}
      patch:
        operation: MERGE
        value:
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
            proxy_protocol_tlvs:
              - type: 208
                format_string: {text_format_source: {inline_string: "%DOWNSTREAM_PEER_URI_SAN%"}}
            # By default, Envoy writes the header before it has the client's certificate.
            upstream_connect_mode: ON_DOWNSTREAM_TLS_HANDSHAKE
            max_early_data_bytes: 65536
    - applyTo: CLUSTER
      match: {context: SIDECAR_INBOUND}
      patch:
        operation: MERGE
        value:
          transport_socket:
            name: envoy.transport_sockets.upstream_proxy_protocol
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.transport_sockets.proxy_protocol.v3.ProxyProtocolUpstreamTransport
              config:
                version: V2
                pass_through_tlvs: {match_type: INCLUDE, tlv_type: [208]}
              transport_socket: &plain
                name: envoy.transport_sockets.raw_buffer
                typed_config:
                  "@type": type.googleapis.com/envoy.extensions.transport_sockets.raw_buffer.v3.RawBuffer
    - applyTo: CLUSTER
      match:
        context: SIDECAR_INBOUND
        cluster: {portNumber: {{ int .Values.admin.port }}}
      patch:
        operation: MERGE
        value:
          transport_socket: *plain
{{- end }}
