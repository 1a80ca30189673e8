{{/* Parts of pod templates. */}}

{{/* The fields that the pods of the nodes and of the updater have in common. */}}
{{- define "vlot.podSettings" -}}
# A Service named vlot-http would otherwise set the option VLOT_HTTP_PORT.
enableServiceLinks: false
{{- $context := .Values.podSecurityContext | default dict }}
{{- /* OpenShift assigns the user and the group, and refuses others. */}}
{{- if .Values.openShift }}{{ $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}{{ end }}
{{- with $context }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "vlot.containerSettings" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | toJson }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end -}}

{{/* The value affinity, with the rule of one pod per machine added: losing a machine with two pods would lose the majority. */}}
{{- define "vlot.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) -}}
{{- $anti := $affinity.podAntiAffinity | default dict -}}
{{- $rule := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "vlot.selector" . | fromYaml)) -}}
{{- if eq .Values.spread.machines "preferred" -}}
  {{- $rule = dict "weight" 100 "podAffinityTerm" $rule -}}
{{- end -}}
{{- $field := print .Values.spread.machines "DuringSchedulingIgnoredDuringExecution" -}}
{{- $_ := set $anti $field (prepend (get $anti $field | default list) $rule) -}}
{{- set $affinity "podAntiAffinity" $anti | toJson -}}
{{- end -}}
