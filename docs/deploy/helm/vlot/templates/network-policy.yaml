{{- $policy := .Values.networkPolicy | default dict -}}
{{- if $policy.enabled -}}
{{- $name := include "vlot.name" . -}}
{{- $clientPorts := list -}}
{{- $operatorPorts := list -}}
{{- range include "vlot.ports" . | fromJsonArray -}}
  {{- if hasPrefix "operators" .name -}}
    {{- $operatorPorts = append $operatorPorts (dict "port" (int .port)) -}}
  {{- else -}}
    {{- $clientPorts = append $clientPorts (dict "port" (int .port)) -}}
  {{- end -}}
{{- end -}}
{{- $namespace := list (dict "podSelector" dict) -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "vlot.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "vlot.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # On any port: during an update, pods can have other shards than these values name.
    - from:
        - podSelector:
            matchLabels: {{- include "vlot.selector" . | nindent 14 }}
        {{- if include "vlot.hasUpdater" . }}
        - podSelector:
            matchLabels: { app: "{{ $name }}-updater" }
        {{- end }}
    - from: {{ $policy.clients | default $namespace | toJson }}
      ports: {{ toJson $clientPorts }}
    - from: {{ $policy.monitoring | default $namespace | toJson }}
      ports: {{ toJson $operatorPorts }}
{{- end }}
