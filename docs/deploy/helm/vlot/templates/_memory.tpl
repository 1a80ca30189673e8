{{/* The memory limits of one node, in bytes, from the pod's limit. docs/reference/memory.md has the ratios. */}}

{{/* A Kubernetes quantity with a unit. */}}
{{- define "vlot.bytes" -}}
{{- $units := dict "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := regexFind "[A-Za-z]+$" . -}}
{{- mulf (trimSuffix $unit .) (get $units $unit) | int64 -}}
{{- end -}}

{{- define "vlot.nodeShare" -}}
{{- div (include "vlot.bytes" .Values.resources.limits.memory) .Values.shards -}}
{{- end -}}

{{/* The most data that a node's share can hold: a node uses 1.5 times its data, and a fixed amount that is larger with a tier. */}}
{{- define "vlot.dataMax" -}}
{{- $fixed := .Values.tier.enabled | ternary 250000000 150000000 -}}
{{- div (mul (sub (include "vlot.nodeShare" .) $fixed) 2) 3 -}}
{{- end -}}

{{- define "vlot.maxmemory" -}}
{{- if .Values.maxmemory -}}
  {{- include "vlot.bytes" .Values.maxmemory -}}
{{- else -}}
  {{- min (div (include "vlot.nodeShare" .) 2) (include "vlot.dataMax" .) -}}
{{- end -}}
{{- end -}}

{{/* The default leaves the other half for keys and indexes, which stay in memory. */}}
{{- define "vlot.tierMemory" -}}
{{- if .Values.tier.memory -}}
  {{- include "vlot.bytes" .Values.tier.memory -}}
{{- else -}}
  {{- div (include "vlot.dataMax" .) 2 -}}
{{- end -}}
{{- end -}}

{{/* By default each node would give its indexes what the whole pod has beside its own data. This is the same rule for a node's share, with full data. */}}
{{- define "vlot.searchMemory" -}}
{{- $inMemory := include (.Values.tier.enabled | ternary "vlot.tierMemory" "vlot.maxmemory") . -}}
{{- sub (sub (include "vlot.nodeShare" .) $inMemory) 134217728 -}}
{{- end -}}
