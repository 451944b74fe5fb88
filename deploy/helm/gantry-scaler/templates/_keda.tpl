{{- /* The nodes on which KEDA's operator can run, as fields of a pod's spec in JSON. */ -}}
{{- define "gantry-scaler.kedaPlacement" -}}
{{- $linux := dict "kubernetes.io/os" "linux" -}}
{{- $namespace := "" -}}
{{- $operator := dict -}}
{{- if (.Values.nodeLocalPods).followKeda -}}
  {{- $namespace = include "gantry-scaler.kedaNamespace" . -}}
  {{- $operator = lookup "apps/v1" "Deployment" $namespace "keda-operator" | dig "spec" "template" "spec" dict -}}
{{- end -}}
{{- if $operator -}}
  {{- $tolerations := $operator.tolerations | default list -}}
  {{- /* Its present nodes may have been tainted since it started. Kubernetes' own taints mark unhealthy nodes. */ -}}
  {{- range (lookup "v1" "Pod" $namespace "").items -}}
    {{- if and .spec.nodeName (hasPrefix "keda-operator-" .metadata.name) -}}
      {{- range lookup "v1" "Node" "" .spec.nodeName | dig "spec" "taints" list -}}
        {{- if not (hasPrefix "node.kubernetes.io/" .key) -}}
          {{- $tolerations = append $tolerations (pick . "key" "value" "effect") -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- $selector := merge $linux ($operator.nodeSelector | default dict) -}}
  {{- $affinity := pick ($operator.affinity | default dict) "nodeAffinity" -}}
  {{- dict "nodeSelector" $selector "affinity" $affinity "tolerations" (uniq $tolerations) | toJson -}}
{{- else -}}
  {{- /* KEDA may run on a tainted node, as managed add-ons do. */ -}}
  {{- dict "nodeSelector" $linux "tolerations" (list (dict "operator" "Exists")) | toJson -}}
{{- end -}}
{{- end -}}
