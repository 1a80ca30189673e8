{{- /* Runs once, when the updater takes over a StatefulSet that has had rolling updates. src/cli/pod-updater/update-pods.ts says why. */}}
{{- $set := include "vlot.name" . -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $set -}}
{{- if and (include "vlot.hasUpdater" .) (dig "spec" "updateStrategy" "rollingUpdate" nil $installed) -}}
{{- $rules := list (dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" (list $set) "verbs" (list "patch")) -}}
{{- $annotations := dict "helm.sh/hook" "pre-install,pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- $hook := dict "root" . "name" (print $set "-prepare") "annotations" $annotations "rules" $rules "task" "prepare" "restartPolicy" "Never" "env" dict -}}
{{ include "vlot.updaterAccount" $hook }}
---
{{- $_ := set $annotations "helm.sh/hook-weight" "1" }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "vlot.updaterMetadata" $hook | nindent 2 }}
spec:
  template: {{- include "vlot.updaterPod" $hook | nindent 4 }}
{{- end }}
