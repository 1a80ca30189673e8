{{- if .Values.serviceMonitor.enabled -}}
{{- $name := include "vlot.name" . -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ merge (deepCopy (.Values.serviceMonitor.labels | default dict)) (include "vlot.labels" . | fromYaml) | toJson }}
spec:
  selector:
    matchLabels: {{- include "vlot.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    {{- range include "vlot.ports" . | fromJsonArray }}
    {{- if hasPrefix "operators" .name }}
    - port: {{ .name }}
      path: /metrics
      interval: {{ quote $.Values.serviceMonitor.interval }}
      {{- if $.Values.tls.enabled }}
      scheme: https
      tlsConfig:
        # Prometheus connects by IP address. All pods have the same certificate.
        serverName: "{{ $name }}-0.{{ include "vlot.nodes" $ }}.{{ $.Release.Namespace }}"
        ca:
          secret: { name: {{ include "vlot.tlsSecret" $ | quote }}, key: ca.crt }
      {{- end }}
      relabelings:
        # The alerts need one job for each cluster, with a name that begins with vlot, and instances that outlast a pod's IP address.
        - { action: replace, targetLabel: job, replacement: "vlot/{{ $.Release.Namespace }}/{{ $name }}" }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name], replacement: "${1}:{{ int .port }}" }
    {{- end }}
    {{- end }}
{{- end }}
