{{- if include "vlot.hasUpdater" . -}}
{{- $set := include "vlot.name" . -}}
{{- /* All ordinals that replicas allows, so that `kubectl scale` needs no further permission. */}}
{{- $pods := list -}}
{{- range until 63 }}{{ $pods = append $pods (printf "%s-%d" $set .) }}{{ end -}}
{{- /* A budget of 0 refuses every eviction, but does not forbid updates. */}}
{{- $deletes := and .Values.disruptionBudget.enabled (eq (int .Values.disruptionBudget.maxUnavailable) 0) -}}
{{- $rules := list
  (dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" (list $set) "verbs" (list "get"))
  (dict "apiGroups" (list "") "resources" (list "pods") "resourceNames" $pods "verbs" ($deletes | ternary (list "get" "delete") (list "get")))
  (dict "apiGroups" (list "") "resources" (list "pods/eviction") "resourceNames" $pods "verbs" (list "create"))
-}}
{{- $env := dict "REMOVAL" ($deletes | ternary "delete" "evict") "VALUES_CHECKSUM" (include "vlot.valuesChecksum" .) "DONE_FILE" "/tmp/done" -}}
{{- $updater := dict "root" . "name" (print $set "-updater") "rules" $rules "task" "run" "restartPolicy" "Always" "env" $env -}}
{{ include "vlot.updaterAccount" $updater }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "vlot.updaterMetadata" $updater | nindent 2 }}
spec:
  replicas: 1
  # The old updater stops first. If the new image does not start, no pod of the cluster is replaced.
  strategy: { type: Recreate }
  progressDeadlineSeconds: 86400
  selector:
    matchLabels: { app: {{ quote $updater.name }} }
  template: {{- include "vlot.updaterPod" $updater | nindent 4 }}
{{- end }}
