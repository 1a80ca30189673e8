{{/* What the updater and its hook have in common. Both run `vlot update-pods`. */}}

{{/* Empty if it is off. With `helm upgrade --reuse-values`, values that are newer than the installed chart are missing. */}}
{{- define "vlot.hasUpdater" -}}
{{- dig "enabled" true (.Values.updater | default dict) | ternary "yes" "" -}}
{{- end -}}

{{/* Changes with every upgrade that changes anything, so that a new updater reports when that upgrade is complete. */}}
{{- define "vlot.valuesChecksum" -}}
{{- list .Values .Chart.Version (.Files.Glob "updater/*").AsConfig | toJson | sha256sum -}}
{{- end -}}

{{/* Takes root, name and annotations. The label app differs from that of the nodes, by which the Services and the budget select. */}}
{{- define "vlot.updaterMetadata" -}}
name: {{ quote .name }}
namespace: {{ quote .root.Release.Namespace }}
labels: {{ include "vlot.updaterLabels" . }}
{{- with .annotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "vlot.updaterLabels" -}}
{{- dict "app" .name "app.kubernetes.io/name" "vlot-updater" "app.kubernetes.io/instance" .root.Release.Name | toJson -}}
{{- end -}}

{{/* The script for older images, and a service account with the permissions in rules. */}}
{{- define "vlot.updaterAccount" -}}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "vlot.updaterMetadata" . | nindent 2 }}
data: {{- (.root.Files.Glob "updater/*").AsConfig | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "vlot.updaterMetadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "vlot.updaterMetadata" . | nindent 2 }}
rules:
  {{- range .rules }}
  - {{ toJson . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "vlot.updaterMetadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ quote .name }} }
subjects:
  - { kind: ServiceAccount, name: {{ quote .name }}, namespace: {{ quote .root.Release.Namespace }} }
{{- end -}}

{{/* A pod template. Takes also task, restartPolicy, and further variables in env. A DONE_FILE among them gets a startup probe. */}}
{{- define "vlot.updaterPod" -}}
{{- $values := .root.Values -}}
{{- $resources := dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" (dict "memory" "128Mi") -}}
metadata:
  labels: {{ merge (include "vlot.updaterLabels" . | fromJson) ($values.podLabels | default dict) | toJson }}
spec:
  serviceAccountName: {{ quote .name }}
  restartPolicy: {{ .restartPolicy }}
  {{- include "vlot.podSettings" .root | nindent 2 }}
  {{- with dig "nodeAffinity" nil ($values.affinity | default dict) }}
  affinity: { nodeAffinity: {{ toJson . }} }
  {{- end }}
  containers:
    - name: updater
      {{- include "vlot.containerSettings" .root | nindent 6 }}
      command:
        - sh
        - -c
        - |
          # An executable before 0.18 lacks the command, but can run the same code as a script.
          if vlot --version | grep -Eq '^vlot 0\.([0-9]|1[0-7])\.'; then BUN_BE_BUN=1 exec vlot "$1" "$0"; fi
          exec vlot update-pods "$0"
        - {{ .task }}
        - /updater/update-pods.js
      env:
        - { name: CREDENTIALS, value: /var/run/secrets/kubernetes.io/serviceaccount }
        - { name: NAMESPACE, value: {{ quote .root.Release.Namespace }} }
        - { name: STATEFUL_SET, value: {{ include "vlot.name" .root | quote }} }
        {{- range $name, $value := .env }}
        - { name: {{ $name }}, value: {{ quote $value }} }
        {{- end }}
      resources: {{ dig "resources" $resources ($values.updater | default dict) | toJson }}
      {{- with .env.DONE_FILE }}
      # The updater becomes ready when the update is complete, so that Helm and kubectl can wait for that.
      startupProbe:
        exec: { command: [test, -e, {{ quote . }}] }
        periodSeconds: 2
        failureThreshold: 1000000
      {{- end }}
      volumeMounts:
        - { name: scripts, mountPath: /updater, readOnly: true }
        - { name: temporary, mountPath: /tmp }
  volumes:
    - { name: scripts, configMap: { name: {{ quote .name }} } }
    - { name: temporary, emptyDir: {} }
{{- end -}}
