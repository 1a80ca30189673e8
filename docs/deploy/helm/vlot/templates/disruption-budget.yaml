{{- if .Values.disruptionBudget.enabled -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "vlot.name" . | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "vlot.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ int .Values.disruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{- include "vlot.selector" . | nindent 6 }}
{{- end }}
