{{/* Names, labels and ports that several objects must agree on. Running clusters depend on them: they name volumes and members. */}}

{{- define "vlot.name" -}}
{{- .Values.fullnameOverride | default (contains "vlot" .Release.Name | ternary .Release.Name (printf "%s-vlot" .Release.Name)) -}}
{{- end -}}

{{/* The headless Service. */}}
{{- define "vlot.nodes" -}}
{{- include "vlot.name" . }}-nodes
{{- end -}}

{{- define "vlot.authSecret" -}}
{{- .Values.auth.secretName | default (include "vlot.name" .) -}}
{{- end -}}

{{- define "vlot.tlsSecret" -}}
{{- .Values.tls.secretName | default (printf "%s-tls" (include "vlot.name" .)) -}}
{{- end -}}

{{- define "vlot.selector" -}}
app: {{ include "vlot.name" . | quote }}
{{- end -}}

{{- define "vlot.labels" -}}
{{ include "vlot.selector" . }}
app.kubernetes.io/name: vlot
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* The ports of a pod, as a JSON list. Each further shard has the next numbers, and its own number in the names. */}}
{{- define "vlot.ports" -}}
{{- $ports := list -}}
{{- range $at := until (int .Values.shards) -}}
  {{- $suffix := eq $at 0 | ternary "" (printf "-%d" (add1 $at)) -}}
  {{- $ports = append $ports (dict "name" (print "redis" $suffix) "port" (add 6379 $at)) -}}
  {{- $ports = append $ports (dict "name" (print "operators" $suffix) "port" (add 9121 $at)) -}}
  {{- if $.Values.http.enabled -}}
    {{- $ports = append $ports (dict "name" (print "http" $suffix) "port" (add $.Values.http.port $at)) -}}
  {{- end -}}
{{- end -}}
{{- toJson $ports -}}
{{- end -}}
