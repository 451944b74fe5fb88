{{- $gateway := .Values.istioGateway | default dict }}
{{- $name := include "gantry-proxy.name" . }}
{{- $domain := printf "svc.%s" (.Values.clusterDomain | default "cluster.local") }}
{{- $host := printf "%s.%s.%s" $name .Release.Namespace $domain }}
{{- $isSidecar := eq (.Values.istio | default "") "sidecar" }}
{{- $grpcPort := (.Values.grpc).port }}
{{- $canary := $gateway.canary | default dict }}

{{- if or $gateway.services $gateway.addresses $gateway.clientLabels $canary.service $canary.clientLabels }}
{{- if not $isSidecar }}
  {{- fail "istioGateway needs `istio: sidecar`. In ambient mode, give clients the proxy's Service as their name server" }}
{{- end }}
{{- if not (and $gateway.clientLabels (or $gateway.services $gateway.addresses)) }}
  {{- fail "istioGateway needs clientLabels, and the services or addresses that those pods connect to" }}
{{- end }}
{{- if ne (empty $canary.service) (empty $canary.clientLabels) }}
  {{- fail "istioGateway.canary needs both service and clientLabels" }}
{{- end }}

{{- $targets := list (dict "labels" $gateway.clientLabels "host" $host) }}
{{- with $canary.service }}
  {{- $targets = prepend $targets (dict "labels" $canary.clientLabels "host" (printf "%s.%s.%s" . $.Release.Namespace $domain)) }}
{{- end }}
{{- $ownLabels := include "gantry-proxy.podLabels" . | fromYaml }}
{{- range $targets }}
  {{- if deepEqual $ownLabels (merge (deepCopy .labels) $ownLabels) }}
    {{- fail (printf "istioGateway: the proxy's own pods have the labels %s, so it would be its own name server" (toJson .labels)) }}
  {{- end }}
{{- end }}

{{- $remotingPorts := $gateway.remotingPorts | default (list 9876) }}
{{- $grpcPorts := ternary ($gateway.grpcPorts | default (list 8081)) list (not (empty $grpcPort)) }}
{{- $externalHost := printf "%s.%s.rocketmq.internal" $name .Release.Namespace }}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
spec:
  hosts:
    {{- range $gateway.services }}
    - {{ . }}.{{ $domain }}
    {{- end }}
    {{- if $gateway.addresses }}
    - {{ $externalHost }}
    {{- end }}
  # The first match wins. Other pods reach the address that they asked for.
  tcp:
    {{- range $targets }}
    {{- include "gantry-proxy.istioRoute" (merge (dict "ports" $remotingPorts "port" $.Values.port) .) | trim | nindent 4 }}
    {{- if $grpcPort }}
    {{- include "gantry-proxy.istioRoute" (merge (dict "ports" $grpcPorts "port" $grpcPort) .) | trim | nindent 4 }}
    {{- end }}
    {{- end }}
  {{- if $grpcPort }}
  http: # Istio treats gRPC without TLS as HTTP.
    {{- range $targets }}
    {{- include "gantry-proxy.istioRoute" (merge (dict "ports" $grpcPorts "port" $grpcPort) .) | trim | nindent 4 }}
      retries: {attempts: 0} # A retried send could be stored twice.
    {{- end }}
  {{- end }}
{{- with $gateway.addresses }}
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" $ | nindent 4 }}
spec:
  hosts: [{{ $externalHost }}]
  addresses: {{ toJson . }}
  location: MESH_EXTERNAL
  resolution: NONE
  ports:
    {{- range concat $remotingPorts $grpcPorts }}
    - {name: tcp-{{ int . }}, number: {{ int . }}, protocol: TCP}
    {{- end }}
{{- end }}
{{- end }}

{{- if and $isSidecar $grpcPort }}
---
# For gRPC calls that a client's Envoy routes as HTTP: they stay HTTP/2, and one client's calls go to one replica.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-proxy.labels" . | nindent 4 }}
spec:
  host: {{ $host }}
  trafficPolicy:
    portLevelSettings:
      - port: {number: {{ int $grpcPort }}}
        connectionPool: {http: {h2UpgradePolicy: UPGRADE}}
        loadBalancer: {consistentHash: {useSourceIp: true}}
{{- end }}
