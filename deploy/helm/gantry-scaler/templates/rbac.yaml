{{- if dig "create" true (.Values.rbac | default dict) }}
{{- if and (include "gantry-scaler.asksApiServer" .) (not (include "gantry-scaler.createsServiceAccount" .)) (not .Values.serviceAccount.name) }}
{{- fail "serviceAccount.create is false: set serviceAccount.name, or every pod of the default account would get the scaler's permissions" }}
{{- end }}
{{- if .Values.page.enabled }}
# The page shows what scales on us: only reading, and only these.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "page") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
rules:
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [get, list, watch]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, watch]
  # `gantry init` compares a workload's replicas with its group's members.
  - apiGroups: [apps]
    resources: [deployments/scale, statefulsets/scale]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "page") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "gantry-scaler.roleName" (list . "page") }}
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry-scaler.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- if (.Values.events).enabled }}
---
# An Event needs its ScaledObject's UID, and the HPA's status has the size.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "events") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [list, watch]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "events") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "gantry-scaler.roleName" (list . "events") }}
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry-scaler.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- if .Values.observe }}
---
# The real size of an observed workload. The scaler cannot change it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "observe") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
rules:
  - apiGroups: ["*"]
    resources: ["*/scale"]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "observe") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "gantry-scaler.roleName" (list . "observe") }}
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry-scaler.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- if .Values.metricsApi.enabled }}
---
# Who a caller is: the aggregator's certificate, by the authority that this ConfigMap names.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "metrics-reader") | trimSuffix "-metrics-reader" }}-authentication-reader
  namespace: kube-system
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry-scaler.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- if .Values.metricsApi.custom }}
---
# A pod's lag is that of the queues whose consumer connects from the pod's address.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "pods") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "pods") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "gantry-scaler.roleName" (list . "pods") }}
subjects:
  - kind: ServiceAccount
    name: {{ include "gantry-scaler.serviceAccount" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
---
# The HPA controller may read nobody's metrics unless somebody says so.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "metrics-reader") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
rules:
  - apiGroups:
      {{- if .Values.metricsApi.custom }}
      - custom.metrics.k8s.io
      {{- end }}
      {{- if .Values.metricsApi.external }}
      - external.metrics.k8s.io
      {{- end }}
    resources: ["*"]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "gantry-scaler.roleName" (list . "metrics-reader") }}
  labels:
    {{- include "gantry-scaler.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "gantry-scaler.roleName" (list . "metrics-reader") }}
subjects:
  - kind: ServiceAccount
    name: horizontal-pod-autoscaler
    namespace: kube-system
{{- end }}
{{- end }}
