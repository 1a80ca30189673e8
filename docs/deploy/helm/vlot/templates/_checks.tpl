{{/* Refuses values with which the nodes would not form a cluster, or would lose data. values.schema.json checks the types. */}}

{{- define "vlot.check" -}}
{{- include "vlot.checkCluster" . -}}
{{- include "vlot.checkNetwork" . -}}
{{- include "vlot.checkMemory" . -}}
{{- include "vlot.checkArchive" . -}}
{{- include "vlot.checkOptions" . -}}
{{- include "vlot.checkUpgrade" . -}}
{{- end -}}

{{- define "vlot.checkCluster" -}}
{{- $name := include "vlot.name" . -}}
{{- $replicas := int .Values.replicas -}}
{{- $shards := int .Values.shards -}}
{{- if not .Values.image.repository -}}
  {{- fail "image.repository is required: build docs/deploy/Containerfile, and push the image to a registry that the cluster can read" -}}
{{- end -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
  {{- fail (printf "the name %s cannot be part of a pod's host name: set fullnameOverride to at most 52 letters, digits and hyphens that begin with a letter" $name) -}}
{{- end -}}
{{- if lt $replicas 3 -}}
  {{- fail "replicas must be at least 3: the first three pods bootstrap the cluster and always remain its voters" -}}
{{- end -}}
{{- $spare := div (sub $replicas 1) 2 -}}
{{- if and .Values.disruptionBudget.enabled (gt (int64 .Values.disruptionBudget.maxUnavailable) $spare) -}}
  {{- fail (printf "disruptionBudget.maxUnavailable must be at most %d, or %d replicas could lose their majority" $spare $replicas) -}}
{{- end -}}
{{- if eq .Values.auth.passwordKey .Values.auth.clusterPasswordKey -}}
  {{- fail "auth.passwordKey and auth.clusterPasswordKey must differ: a client that knows the cluster password can act as a node" -}}
{{- end -}}
{{- if hasKey (.Values.podLabels | default dict) "app" -}}
  {{- fail "podLabels cannot set app: the Services and the StatefulSet select pods by that label" -}}
{{- end -}}
{{- range concat (.Values.extraContainers | default list) (.Values.extraInitContainers | default list) -}}
  {{- if eq .name "vlot" -}}
    {{- fail "an extra container cannot be named vlot: that is the container of the nodes" -}}
  {{- end -}}
{{- end -}}
{{- if and (not .Values.tls.enabled) (or .Values.tls.secretName .Values.tls.authClients) -}}
  {{- fail "tls.secretName and tls.authClients need tls.enabled" -}}
{{- end -}}
{{- if .Values.http.enabled -}}
  {{- $port := int .Values.http.port -}}
  {{- range $other := list 6379 9121 65536 -}}
    {{- if and (lt $port (add $other $shards)) (lt $other (add $port $shards)) -}}
      {{- fail (printf "choose another http.port: the ports %d to %d must be below 65536, and must not overlap those of clients (from 6379) or metrics (from 9121)" $port (sub (add $port $shards) 1)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "vlot.checkNetwork" -}}
{{- $service := .Values.service -}}
{{- $policy := .Values.networkPolicy | default dict -}}
{{- if and $service.loadBalancerSourceRanges (ne $service.type "LoadBalancer") -}}
  {{- fail "service.loadBalancerSourceRanges needs service.type LoadBalancer: it restricts no other type" -}}
{{- end -}}
{{- if and (not $policy.enabled) (or $policy.clients $policy.monitoring) -}}
  {{- fail "nothing would be restricted: networkPolicy.clients and networkPolicy.monitoring need networkPolicy.enabled" -}}
{{- end -}}
{{- if and $policy.enabled (ne $service.type "ClusterIP") (not $policy.clients) -}}
  {{- fail (printf "the network policy would block the clients of a Service of type %s: add an ipBlock to networkPolicy.clients" $service.type) -}}
{{- end -}}
{{- end -}}

{{- define "vlot.checkMemory" -}}
{{- $dataMax := include "vlot.dataMax" . | int64 -}}
{{- $tier := .Values.tier -}}
{{- if lt (include "vlot.nodeShare" . | int64) 268435456 -}}
  {{- fail "resources.limits.memory must be at least 256Mi for each shard" -}}
{{- end -}}
{{- if and $tier.memory (not $tier.enabled) -}}
  {{- fail "tier.memory needs tier.enabled" -}}
{{- end -}}
{{- if and $tier.enabled (not .Values.maxmemory) -}}
  {{- fail "tier.enabled needs maxmemory: it counts the data on disk too, so it cannot be derived from the memory limit" -}}
{{- end -}}
{{- $what := $tier.enabled | ternary "tier.memory" "maxmemory" -}}
{{- $inMemory := include ($tier.enabled | ternary "vlot.tierMemory" "vlot.maxmemory") . | int64 -}}
{{- if gt $inMemory $dataMax -}}
  {{- fail (printf "%s must be at most %dMi with this resources.limits.memory, or all pods could be killed for lack of memory" $what (div $dataMax 1048576)) -}}
{{- end -}}
{{- if or (eq $inMemory 0) (eq (include "vlot.maxmemory" .) "0") -}}
  {{- fail "maxmemory and tier.memory cannot be 0: that means no limit, so all pods could be killed for lack of memory" -}}
{{- end -}}
{{- end -}}

{{- define "vlot.checkArchive" -}}
{{- $archive := .Values.archive -}}
{{- if and $archive.url (not (regexMatch "^s3://[^/]" $archive.url)) -}}
  {{- fail "archive.url must be s3://bucket/prefix; for a directory, set archive.claimName to a claim that all pods share" -}}
{{- end -}}
{{- if and $archive.url $archive.claimName -}}
  {{- fail "set either archive.url or archive.claimName, not both" -}}
{{- end -}}
{{- if and (not $archive.url) (not $archive.claimName) (or $archive.keySecretName $archive.endpoint $archive.region $archive.credentialsSecretName) -}}
  {{- fail "nothing would be archived: the other values of archive need archive.url or archive.claimName" -}}
{{- end -}}
{{- $hasCredentials := not (empty $archive.credentialsSecretName) -}}
{{- range .Values.extraEnv -}}
  {{- $hasCredentials = or $hasCredentials (has .name (list "AWS_ACCESS_KEY_ID" "AWS_SHARED_CREDENTIALS_FILE" "AWS_CONFIG_FILE")) -}}
{{- end -}}
{{- if and $archive.url (not $hasCredentials) -}}
  {{- fail "archive.url needs archive.credentialsSecretName, or AWS_SHARED_CREDENTIALS_FILE in extraEnv: vlot does not use the identity of the pod or the machine" -}}
{{- end -}}
{{- end -}}

{{- define "vlot.checkOptions" -}}
{{- $reserved := dict
  "the chart sets it up so that the pods form one cluster" (list "id" "addr" "dir" "init" "join" "bootstrap-expect" "voting" "leave-on-shutdown" "sharding" "slot-config" "port" "metrics-port" "daemonize")
  "use shards" (list "processes")
  "use maxmemory" (list "maxmemory")
  "use tier" (list "tier-memory")
  "use auth" (list "requirepass" "cluster-password")
  "use tls" (list "tls-port" "tls-cluster" "tls-enabled" "tls-replication" "tls-auth-clients" "tls-cert-file" "tls-key-file" "tls-ca-cert-file")
  "use http" (list "http-port")
  "use archive" (list "archive-url" "archive-endpoint" "archive-key-file")
  "use options.follower-mode" (list "follower-proxy")
-}}
{{- $options := .Values.options | default dict -}}
{{- $given := keys $options -}}
{{- range .Values.extraEnv -}}
  {{- if has .name (list "POD" "NAMESPACE" "TMPDIR" "VLOT_FOLLOWER_MODE" "VLOT_CLUSTER_ENABLED") -}}
    {{- fail (printf "extraEnv cannot set %s: the chart sets it; see options and storage.temporary" .name) -}}
  {{- else if hasPrefix "VLOT_" .name -}}
    {{- $given = append $given (trimPrefix "VLOT_" .name | lower | replace "_" "-") -}}
  {{- end -}}
{{- end -}}
{{- range $advice, $names := $reserved -}}
  {{- range $names -}}
    {{- if has . $given -}}
      {{- fail (printf "options and extraEnv cannot set %s: %s" . $advice) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Compares with the first pod, which an update normally replaces last. `helm template` sees no pod, and skips this. */}}
{{- define "vlot.checkUpgrade" -}}
{{- $pod := lookup "v1" "Pod" .Release.Namespace (printf "%s-0" (include "vlot.name" .)) -}}
{{- $running := dict -}}
{{- range dig "spec" "containers" list $pod -}}
  {{- if eq .name "vlot" -}}
    {{- range .env -}}
      {{- $_ := set $running .name (.value | default "") -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if $running -}}
  {{- if ne (hasKey $running "VLOT_TLS_PORT") .Values.tls.enabled -}}
    {{- fail "tls.enabled differs from the running pods: a restarted pod could not reach the others. Stop all pods first, as docs/reference/kubernetes.md describes" -}}
  {{- end -}}
  {{- $isGrowing := gt (int .Values.shards) (dig "VLOT_PROCESSES" "1" $running | int) -}}
  {{- $before := dig "VLOT_MAXMEMORY" "" $running -}}
  {{- $isLower := or (not (regexMatch "^[0-9]+$" $before)) (lt (include "vlot.maxmemory" . | int64) (int64 $before)) -}}
  {{- if and $isGrowing $isLower (not .Values.maxmemory) -}}
    {{- fail (printf "more shards would change maxmemory (now %s) before the data have moved, which can evict keys or refuse writes. Raise resources.limits.memory in proportion, or set maxmemory" $before) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
