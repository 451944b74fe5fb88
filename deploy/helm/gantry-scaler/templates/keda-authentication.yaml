{{- if (.Values.kedaAuthentication).enabled }}
{{- $keda := include "gantry-scaler.kedaNamespace" . }}
{{- $server := include "gantry-scaler.tlsSecret" . }}
{{- $client := printf "%s-client-tls" (include "gantry-scaler.name" .) }}
# KEDA reads the Secrets of a ClusterTriggerAuthentication from its own namespace.
apiVersion: keda.sh/v1alpha1
kind: ClusterTriggerAuthentication
metadata:
  name: {{ include "gantry-scaler.authenticationName" . }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
spec:
  secretTargetRef:
    - {parameter: caCert, name: {{ $client }}, key: ca.crt}
    - {parameter: tlsClientCert, name: {{ $client }}, key: tls.crt}
    - {parameter: tlsClientKey, name: {{ $client }}, key: tls.key}
{{- if (.Values.certManager).enabled }}
  {{- if and (ne $keda .Release.Namespace) (eq ((.Values.certManager.issuerRef).kind | default "Issuer") "Issuer") }}
    {{- fail "kedaAuthentication with certManager needs a certManager.issuerRef of kind ClusterIssuer, because KEDA's certificate is in another namespace. Without certManager.enabled, Helm creates the certificates" }}
  {{- end }}
  {{- if or (ne $keda .Release.Namespace) (not .Values.grpc.tls.requireClientCertificate) }}
{{- include "gantry-scaler.certificate" (dict "root" . "secret" $client "namespace" $keda "usages" (list "client auth")) }}
  {{- end }}
{{- else if dig "generateCertificates" true .Values.kedaAuthentication }}
  {{- /* An upgrade keeps the pair. The CA's key is not stored, so nobody can issue another certificate. */}}
  {{- $data := dict $server (lookup "v1" "Secret" .Release.Namespace $server).data $client (lookup "v1" "Secret" $keda $client).data }}
  {{- if not (and (get $data $server) (get $data $client)) }}
    {{- $ca := genCA (printf "%s-ca" (include "gantry-scaler.name" .) | trunc 64) 3650 }}
    {{- range $secret, $hosts := dict $server (include "gantry-scaler.serviceNames" . | fromJsonArray) $client list }}
      {{- $issued := genSignedCert (trunc 64 $secret) nil $hosts 3650 $ca }}
      {{- $_ := set $data $secret (dict "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) "ca.crt" (b64enc $ca.Cert)) }}
    {{- end }}
  {{- end }}
  {{- range $secret, $namespace := dict $server .Release.Namespace $client $keda }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $secret }}
  namespace: {{ $namespace }}
  labels:
    {{- include "gantry-scaler.labels" $ | nindent 4 }}
data:
  {{- get $data $secret | toYaml | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}
