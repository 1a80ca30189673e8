apiVersion: v1
kind: Service
metadata:
  name: {{ include "vlot.name" . | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "vlot.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  # For clients. Any node will do: each presents itself as one standalone Redis.
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "vlot.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: 6379 }
    {{- if .Values.http.enabled }}
    - { name: http, port: {{ int .Values.http.port }}, targetPort: http }
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "vlot.nodes" . | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "vlot.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  # Gives each pod its own DNS name even before it is ready: no node is ready until the nodes have found each other.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "vlot.selector" . | nindent 4 }}
  ports:
    {{- range include "vlot.ports" . | fromJsonArray }}
    - { name: {{ .name }}, port: {{ int .port }} }
    {{- end }}
