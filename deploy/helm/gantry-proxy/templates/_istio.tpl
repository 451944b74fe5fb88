{{- /* Not empty if the pods' Envoy reports each client's address and identity in a PROXY header. */ -}}
{{- define "gantry-proxy.readsIdentities" -}}
{{- if or (.Values.istioGateway).identities (.Values.acl).identities -}}
  {{- if ne (.Values.istio | default "") "sidecar" -}}
    {{- fail "workload identities need `istio: sidecar`" -}}
  {{- end -}}
  {{- if .Values.proxyProtocolFrom -}}
    {{- fail "workload identities replace proxyProtocolFrom: give clients behind a load balancer a release of their own" -}}
  {{- end -}}
true
{{- end -}}
{{- end -}}

{{- /* The file of --acl-identities. */ -}}
{{- define "gantry-proxy.identities" -}}
{{- range $identity, $user := (.Values.acl).identities }}
{{- if not $.Values.acl.enabled }}{{ fail "acl.identities checks nobody without acl.enabled" }}{{ end }}
{{- printf "%s %s\n" $identity $user }}
{{- end }}
{{- end -}}

{{- /* Takes a dict of labels, ports, host and port. One route of a VirtualService. */ -}}
{{- define "gantry-proxy.istioRoute" }}
- match:
    {{- range .ports }}
    - {port: {{ int . }}, sourceLabels: {{ toJson $.labels }}}
    {{- end }}
  route:
    - destination: {host: {{ .host }}, port: {number: {{ int .port }}}}
{{- end -}}
