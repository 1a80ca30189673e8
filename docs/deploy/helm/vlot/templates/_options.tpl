{{/*
The options of a node. Those that the chart derives are environment variables, so that subcommands in the pod have them too.
Those of the value `options` are flags, so that a misspelled name is an error and not a warning.
*/}}

{{/* A value as text that Kubernetes does not expand. YAML reads yes and no as booleans, and Helm prints large numbers with exponents. */}}
{{- define "vlot.literal" -}}
{{- if kindIs "bool" . -}}
  {{- ternary "yes" "no" . -}}
{{- else if kindIs "string" . -}}
  {{- replace "$" "$$" . -}}
{{- else -}}
  {{- int64 . -}}
{{- end -}}
{{- end -}}

{{- define "vlot.args" -}}
{{- $args := list -}}
{{- range $name, $value := omit (.Values.options | default dict) "follower-mode" "cluster-enabled" -}}
  {{- $args = append $args (printf "--%s=%s" $name (include "vlot.literal" $value)) -}}
{{- end -}}
{{- toJson $args -}}
{{- end -}}

{{- define "vlot.env" -}}
{{- $name := include "vlot.name" . -}}
{{- $nodes := include "vlot.nodes" . -}}
{{- $options := .Values.options | default dict -}}
{{- $mode := dig "follower-mode" "standalone" $options | toString -}}
- name: POD
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
- name: NAMESPACE
  valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
- { name: TMPDIR, value: /tmp }
- { name: VLOT_DIR, value: /data/node }
- { name: VLOT_METRICS_PORT, value: "9121" }
- name: VLOT_REQUIREPASS
  valueFrom: { secretKeyRef: { name: {{ include "vlot.authSecret" . | quote }}, key: {{ quote .Values.auth.passwordKey }} } }
- name: VLOT_CLUSTER_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "vlot.authSecret" . | quote }}, key: {{ quote .Values.auth.clusterPasswordKey }}, optional: true } }
{{- if not (has "cluster-token" (list .Values.auth.passwordKey .Values.auth.clusterPasswordKey)) }}
- name: VLOT_CLUSTER_TOKEN
  valueFrom: { secretKeyRef: { name: {{ include "vlot.authSecret" . | quote }}, key: cluster-token, optional: true } }
{{- end }}
- name: VLOT_ADDR
  value: "$(POD).{{ $nodes }}.$(NAMESPACE):6379"
{{- /* Always the first three pods, so that scaling restarts no pod. */}}
- name: VLOT_JOIN
  value: "{{ $name }}-0.{{ $nodes }}.$(NAMESPACE):6379,{{ $name }}-1.{{ $nodes }}.$(NAMESPACE):6379,{{ $name }}-2.{{ $nodes }}.$(NAMESPACE):6379"
- { name: VLOT_BOOTSTRAP_EXPECT, value: "3" }
- { name: VLOT_PROCESSES, value: {{ int .Values.shards | quote }} }
- { name: VLOT_FOLLOWER_MODE, value: {{ include "vlot.literal" $mode | toJson }} }
- { name: VLOT_CLUSTER_ENABLED, value: {{ include "vlot.literal" (dig "cluster-enabled" (ne $mode "standalone") $options) | toJson }} }
- { name: VLOT_AUTO_STANDALONE, value: "yes" }
- { name: VLOT_MAXMEMORY, value: {{ include "vlot.maxmemory" . | quote }} }
{{- if .Values.tier.enabled }}
- { name: VLOT_TIER_MEMORY, value: {{ include "vlot.tierMemory" . | quote }} }
{{- end }}
{{- $hasSearchMemory := hasKey $options "search-max-memory" }}
{{- range .Values.extraEnv }}{{ $hasSearchMemory = or $hasSearchMemory (eq .name "VLOT_SEARCH_MAX_MEMORY") }}{{ end }}
{{- if and (gt (int .Values.shards) 1) (not $hasSearchMemory) }}
- { name: VLOT_SEARCH_MAX_MEMORY, value: {{ include "vlot.searchMemory" . | quote }} }
{{- end }}
{{- if .Values.http.enabled }}
- { name: VLOT_HTTP_PORT, value: {{ int .Values.http.port | quote }} }
{{- end }}
{{- if .Values.tls.enabled }}
- { name: VLOT_PORT, value: "0" }
- { name: VLOT_TLS_PORT, value: "6379" }
- { name: VLOT_TLS_CLUSTER, value: "yes" }
- { name: VLOT_TLS_AUTH_CLIENTS, value: {{ include "vlot.literal" .Values.tls.authClients | quote }} }
- { name: VLOT_TLS_CERT_FILE, value: /tls/tls.crt }
- { name: VLOT_TLS_KEY_FILE, value: /tls/tls.key }
- { name: VLOT_TLS_CA_CERT_FILE, value: /tls/ca.crt }
{{- end }}
{{- include "vlot.archiveEnv" .Values.archive }}
{{- range .Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "vlot.archiveEnv" -}}
{{- if or .url .claimName }}
- { name: VLOT_ARCHIVE_URL, value: {{ include "vlot.literal" (.url | default "file:///archive") | toJson }} }
{{- end }}
{{- with .endpoint }}
- { name: VLOT_ARCHIVE_ENDPOINT, value: {{ include "vlot.literal" . | toJson }} }
{{- end }}
{{- with .region }}
- { name: AWS_REGION, value: {{ include "vlot.literal" . | toJson }} }
{{- end }}
{{- with .credentialsSecretName }}
- name: AWS_ACCESS_KEY_ID
  valueFrom: { secretKeyRef: { name: {{ quote . }}, key: AWS_ACCESS_KEY_ID } }
- name: AWS_SECRET_ACCESS_KEY
  valueFrom: { secretKeyRef: { name: {{ quote . }}, key: AWS_SECRET_ACCESS_KEY } }
{{- end }}
{{- if .keySecretName }}
- { name: VLOT_ARCHIVE_KEY_FILE, value: /archive-key/archive.key }
{{- end }}
{{- end -}}
