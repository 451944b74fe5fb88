{{- /*
Templates that all charts have. tools/manifests copies deploy/helm/common.tpl into each chart, under the chart's own
prefix, because template names are global in a parent chart. Edit that file, not the copies.
*/ -}}

{{- /*
The name of the chart's objects: the release's name, unless a value overrides it. It must not depend on a parent chart
or on its other dependencies, because a renamed StatefulSet would lose its volumes.
*/ -}}
{{- define "gantry-sidecar.name" -}}
{{- $lengthMax := include "gantry-sidecar.nameLengthMax" . | int -}}
{{- $name := .Release.Name | trunc $lengthMax | trimSuffix "-" -}}
{{- if .Values.fullnameOverride -}}
  {{- $name = .Values.fullnameOverride -}}
{{- else if .Values.nameOverride -}}
  {{- $suffix := .Values.nameOverride | lower | replace "_" "-" -}}
  {{- $room := sub $lengthMax (add1 (len $suffix)) | max 1 | int -}}
  {{- $name = printf "%s-%s" (.Release.Name | trunc $room | trimSuffix "-") $suffix -}}
{{- end -}}
{{- if gt (len $name) $lengthMax -}}
  {{- fail (printf "the name %s is longer than %d characters: set a shorter fullnameOverride" $name $lengthMax) -}}
{{- end -}}
{{- include "gantry-sidecar.claimName" (list . $name) -}}
{{- $name -}}
{{- end -}}

{{- /*
Takes (list ROOT NAME). Fails if another Gantry chart of the release has that name. .Release is the one map that all
subcharts share, so the claims are kept there.
*/ -}}
{{- define "gantry-sidecar.claimName" -}}
{{- $root := first . -}}
{{- $key := printf "gantry/name/%s" (last .) -}}
{{- $chart := $root.Template.BasePath | trimSuffix "/templates" -}}
{{- $owner := get $root.Release $key | default $chart -}}
{{- if ne $owner $chart -}}
  {{- fail (printf "%s and %s both name their objects %s: set a different nameOverride for each chart that you add, and leave an installed one unchanged" $owner $chart (last .)) -}}
{{- end -}}
{{- $_ := set $root.Release $key $chart -}}
{{- end -}}

{{- /* The instance label. In a parent chart it follows the object name, so that aliases select different pods. */ -}}
{{- define "gantry-sidecar.instance" -}}
{{- $name := include "gantry-sidecar.name" . -}}
{{- $releaseName := .Release.Name | trunc (include "gantry-sidecar.nameLengthMax" . | int) | trimSuffix "-" -}}
{{- ternary .Release.Name $name (or .Chart.IsRoot (eq $name $releaseName)) -}}
{{- end -}}

{{- /* Takes (list ROOT SELECTOR EXTRA_LABELS). No value can override the selector. */ -}}
{{- define "gantry-sidecar.labelsWith" -}}
{{- $root := first . -}}
{{- $chart := printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" -}}
{{- $standard := dict "app.kubernetes.io/version" $root.Chart.AppVersion "app.kubernetes.io/managed-by" $root.Release.Service "helm.sh/chart" $chart -}}
{{- range $key, $value := merge (index . 1 | fromYaml) (last . | default dict) ($root.Values.commonLabels | default dict) $standard }}
{{ $key }}: {{ ternary (quote $value) (toYaml $value) (eq $key "app.kubernetes.io/version") }}
{{- end -}}
{{- end -}}

{{- define "gantry-sidecar.labels" -}}
{{- include "gantry-sidecar.labelsWith" (list . (include "gantry-sidecar.selector" .) dict) | trim -}}
{{- end -}}

{{- define "gantry-sidecar.podLabels" -}}
{{- include "gantry-sidecar.labelsWith" (list . (include "gantry-sidecar.selector" .) .Values.podLabels) | trim -}}
{{- end -}}

{{- define "gantry-sidecar.monitorLabels" -}}
{{- include "gantry-sidecar.labelsWith" (list . (include "gantry-sidecar.selector" .) .Values.serviceMonitor.labels) | trim -}}
{{- end -}}

{{- define "gantry-sidecar.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end -}}

{{- define "gantry-sidecar.createsServiceAccount" -}}
{{- if dig "create" true .Values.serviceAccount -}}true{{- end -}}
{{- end -}}

{{- define "gantry-sidecar.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "gantry-sidecar.createsServiceAccount" . | empty | ternary "default" (include "gantry-sidecar.name" .)) -}}
{{- end -}}

{{- /* `helm upgrade --reuse-values` drops defaults that the older chart lacked. The pods must not become root then. */ -}}
{{- define "gantry-sidecar.podSecurity" -}}
{{- $restricted := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- $context := .Values.podSecurityContext | default $restricted -}}
{{- toYaml (.Values.openshift | default false | ternary (omit $context "runAsUser" "runAsGroup" "fsGroup") $context) -}}
{{- end -}}

{{- /* A policy applies after the Service's translation, and OpenShift's DNS pods listen on 5353. */ -}}
{{- define "gantry-sidecar.egressToDns" -}}
- ports: # DNS
    {{- range list 53 5353 }}
    - {port: {{ . }}, protocol: UDP}
    - {port: {{ . }}, protocol: TCP}
    {{- end }}
{{- end -}}

{{- /* Takes any values. The ports of the servers that they name at any depth, as a JSON list. */ -}}
{{- define "gantry-sidecar.namedPorts" -}}
{{- $keys := "nameServers|bootstrapServers|serverAddress|metricsUrls|oauthTokenEndpointUri|allowedAddresses" -}}
{{- $ports := list -}}
{{- range regexFindAll (printf `"(%s)":("[^"]*"|\[("[^"]*",?)*\])` $keys) (toJson .) -1 -}}
  {{- range regexFindAll `:[0-9]{1,5}["/;, ]` . -1 -}}
    {{- $port := regexFind "[0-9]+" . | atoi -}}
    {{- if and (gt $port 0) (lt $port 65536) }}{{ $ports = append $ports $port }}{{ end -}}
  {{- end -}}
  {{- if regexMatch `http://[^:/",]+["/,]` . }}{{ $ports = append $ports 80 }}{{ end -}}
  {{- if regexMatch `https://[^:/",]+["/,]` . }}{{ $ports = append $ports 443 }}{{ end -}}
{{- end -}}
{{- uniq $ports | toJson -}}
{{- end -}}

{{- /* Takes any values. An item of a NetworkPolicy's `egress`, or nothing. */ -}}
{{- define "gantry-sidecar.egressToNamed" -}}
{{- with include "gantry-sidecar.namedPorts" . | fromJsonArray }}
    - ports: # servers that the values name
        {{- range . }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
{{- end -}}
{{- end -}}

{{- define "gantry-sidecar.containerSecurity" -}}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
{{- toYaml (.Values.securityContext | default $restricted) -}}
{{- end -}}

{{- /* Kubernetes has the sleep hook since 1.30, and the image has no sleep program. */ -}}
{{- define "gantry-sidecar.hasSleepHook" -}}
{{- if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version -}}true{{- end -}}
{{- end -}}

{{- /* Takes (list ROOT SECRET_NAME SUFFIX). The Secret of a TLS listener, or nothing for plaintext. */ -}}
{{- define "gantry-sidecar.tlsSecretOr" -}}
{{- $root := first . -}}
{{- if index . 1 -}}
{{ index . 1 }}
{{- else if ($root.Values.certManager).enabled -}}
{{ include "gantry-sidecar.name" $root }}-{{ last . }}
{{- end -}}
{{- end -}}

{{- /* The names of the chart's Service, as a JSON array. */ -}}
{{- define "gantry-sidecar.serviceNames" -}}
{{- $name := include "gantry-sidecar.name" . -}}
{{- $qualified := printf "%s.%s" $name .Release.Namespace -}}
{{- toJson (list $name $qualified (printf "%s.svc" $qualified) (printf "%s.svc.%s" $qualified (.Values.clusterDomain | default "cluster.local"))) -}}
{{- end -}}

{{- /* A CA for this release alone, unless certManager.issuerRef names an issuer. */ -}}
{{- define "gantry-sidecar.issuer" -}}
{{- if not (.Values.certManager.issuerRef).name }}
{{- $name := include "gantry-sidecar.name" . }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-sidecar.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-sidecar.labels" . | nindent 4 }}
spec:
  secretName: {{ $name }}-ca
  isCA: true
  commonName: {{ printf "%s-ca" $name | trunc 64 }}
  duration: 87600h
  # Certificates that were issued before a renewal stay valid only if the key stays.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "gantry-sidecar.labels" . | nindent 4 }}
spec:
  ca:
    secretName: {{ $name }}-ca
{{- end }}
{{- end -}}

{{- /*
Takes a dict of root, secret, usages, optionally namespace and, for a server, hosts. The Certificate is named after its
Secret.
*/ -}}
{{- define "gantry-sidecar.certificate" }}
{{- $settings := .root.Values.certManager }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .secret }}
  namespace: {{ .namespace | default .root.Release.Namespace }}
  labels:
    {{- include "gantry-sidecar.labels" .root | nindent 4 }}
spec:
  secretName: {{ .secret }}
  commonName: {{ .secret | trunc 64 }}
  {{- with .hosts }}
  {{- $addresses := list }}
  dnsNames:
    {{- range concat . ($settings.dnsNames | default list) | uniq }}
    {{- if regexMatch "^[0-9.]+$|:" . }}
    {{- $addresses = append $addresses . }}
    {{- else }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  {{- end }}
  usages: {{ prepend .usages "digital signature" | toJson }}
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  {{- with $settings.duration }}
  duration: {{ . }}
  {{- end }}
  issuerRef:
    {{- if ($settings.issuerRef).name }}
    {{- toYaml $settings.issuerRef | nindent 4 }}
    {{- else }}
    kind: Issuer
    name: {{ include "gantry-sidecar.name" .root }}-ca
    {{- end }}
{{- end -}}

{{- /* Takes (list ROOT MATCHERS), where MATCHERS select the series of the chart's ServiceMonitor. */ -}}
{{- define "gantry-sidecar.prometheusRule" }}
{{- $root := first . }}
{{- $settings := $root.Values.prometheusRule }}
{{- if not (or $settings.selector (and $root.Values.serviceMonitor.enabled (dig "enabled" true ($root.Values.metrics | default dict)))) }}
{{- fail "prometheusRule.enabled needs metrics: set serviceMonitor.enabled, or prometheusRule.selector for your own scrape job" }}
{{- end }}
{{- $name := include "gantry-sidecar.name" $root }}
{{- $group := ($root.Files.Get "alerts.yaml" | fromYaml).groups | first }}
{{- $unknown := $settings.disabled | default list }}
{{- $rules := list }}
{{- range $group.rules }}
  {{- if has .alert $unknown }}
    {{- $unknown = without $unknown .alert }}
  {{- else }}
    {{- $_ := set . "expr" (replace "job=\"gantry\"" ($settings.selector | default (last $)) .expr) }}
    {{- $_ := set .labels "gantry_release" (printf "%s/%s" $root.Release.Namespace $name) }}
    {{- $rules = append $rules . }}
  {{- end }}
{{- end }}
{{- with $unknown }}
{{- fail (printf "prometheusRule.disabled: alerts.yaml has no alert %s" (join ", " .)) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ $root.Release.Namespace }}
  labels:
    {{- include "gantry-sidecar.labelsWith" (list $root (include "gantry-sidecar.selector" $root) $settings.labels) | trim | nindent 4 }}
spec:
  groups:
    - name: {{ $group.name }}
      rules:
        {{- toYaml $rules | nindent 8 }}
{{- end -}}

{{- /*
The flags for the value `log`, as a JSON list. A default adds no flag, so that extraArgs can set it instead.
*/ -}}
{{- define "gantry-sidecar.logArgs" -}}
{{- $log := .Values.log | default dict -}}
{{- $args := list -}}
{{- range $name, $default := dict "level" "info" "format" "text" -}}
  {{- $value := get $log $name | default $default -}}
  {{- if ne $value $default -}}
    {{- $args = append $args (printf "--log-%s=%s" $name $value) -}}
  {{- end -}}
{{- end -}}
{{- toJson $args -}}
{{- end -}}

{{- /*
What the value `istio` adds to a NetworkPolicy. Takes a dict:
  root, name, labels, selector
  clients     the NetworkPolicy peers that may use the main port; empty for anyone
  restricted  a list of {port, namespaces}: ports that only those namespaces may use
Ambient mode's tunnel reaches every port of a pod, so an AuthorizationPolicy repeats the restrictions for it.
*/ -}}
{{- define "gantry-sidecar.istioPolicies" }}
{{- $isAmbient := eq (.root.Values.istio | default "") "ambient" }}
{{- if and .root.Values.istio .root.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .name }}-istio
  namespace: {{ .root.Release.Namespace }}
  labels:
    {{- .labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- .selector | nindent 6 }}
  {{- if $isAmbient }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {port: 15008, protocol: TCP}
      {{- if .clients }}
      from:
        {{- toYaml .clients | nindent 8 }}
        - podSelector: {}
        {{- range .root.Values.networkPolicy.metricsNamespaces }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ . }}
        {{- end }}
      {{- end }}
    - from: # Istio gives the kubelet's probes these source addresses.
        - ipBlock: {cidr: 169.254.7.127/32}
        - ipBlock: {cidr: "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"}
  egress:
    - ports:
        - {port: 15008, protocol: TCP}
  {{- else }}
  policyTypes: [Egress]
  egress:
    - ports: # istiod
        - {port: 15012, protocol: TCP}
  {{- end }}
{{- if and $isAmbient .restricted }}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  labels:
    {{- .labels | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- .selector | nindent 6 }}
  action: DENY
  rules:
    {{- range .restricted }}
    # Callers without an identity use no tunnel, so the NetworkPolicy applies to them.
    - from:
        - source: {principals: ["*"], notNamespaces: {{ toJson .namespaces }}}
      to:
        - operation: {ports: [{{ int .port | quote }}]}
    {{- end }}
{{- end }}
{{- end }}
{{- end -}}
