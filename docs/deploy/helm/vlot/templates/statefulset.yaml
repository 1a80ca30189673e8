{{- include "vlot.check" . -}}
{{- $values := .Values -}}
{{- $scheme := $values.tls.enabled | ternary "HTTPS" "HTTP" -}}
{{- $preStopSeconds := hasKey $values "preStopSeconds" | ternary $values.preStopSeconds 5 | int -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "vlot.name" . | quote }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "vlot.labels" . | nindent 4 }}
  {{- if include "vlot.hasUpdater" . }}
  annotations: { checksum/values: {{ include "vlot.valuesChecksum" . | quote }} }
  {{- end }}
spec:
  serviceName: {{ include "vlot.nodes" . | quote }}
  replicas: {{ int $values.replicas }}
  # Start pods in parallel: the first pod cannot become ready without the others.
  podManagementPolicy: Parallel
  {{- if include "vlot.hasUpdater" . }}
  # The updater replaces the pods. Kubernetes' rolling update would delete a pod while another one is down.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  {{- end }}
  minReadySeconds: {{ int $values.minReadySeconds }}
  selector:
    matchLabels: {{- include "vlot.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "vlot.labels" . | fromYaml) ($values.podLabels | default dict) | toJson }}
      {{- with $values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      # Kubernetes counts the preStop hook towards this period.
      terminationGracePeriodSeconds: {{ add (int $values.terminationGracePeriodSeconds) $preStopSeconds }}
      automountServiceAccountToken: false
      {{- include "vlot.podSettings" . | nindent 6 }}
      affinity: {{ include "vlot.affinity" . }}
      {{- if ne $values.spread.zones "ignored" }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          {{- if eq $values.spread.zones "required" }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: 3
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector:
            matchLabels: {{- include "vlot.selector" . | nindent 14 }}
      {{- end }}
      {{- with $values.extraInitContainers }}
      initContainers: {{ toJson . }}
      {{- end }}
      containers:
        - name: vlot
          {{- include "vlot.containerSettings" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              {{- if not (pick ($values.options | default dict) "cluster-token" "cluster-token-file") }}
              # Kubernetes cannot require one of two entries of a Secret.
              if [ -z "$VLOT_CLUSTER_TOKEN$VLOT_CLUSTER_TOKEN_FILE${VLOT_CLUSTER_PASSWORD+set}" ]; then
                echo "vlot: the Secret {{ include "vlot.authSecret" . }} has neither cluster-token nor {{ $values.auth.clusterPasswordKey }}. Add the entry cluster-token with the output of: vlot token" >&2
                exit 2
              fi
              {{- end }}
              # Pods beyond the first three leave the cluster when they stop, so that scaling down leaves no voters behind.
              case $POD in *-[012]) ;; *) export VLOT_LEAVE_ON_SHUTDOWN=yes ;; esac
              exec vlot "$@"
            - vlot
          {{- with include "vlot.args" . | fromJsonArray }}
          args: {{ toJson . }}
          {{- end }}
          ports:
            {{- range include "vlot.ports" . | fromJsonArray }}
            - { name: {{ .name }}, containerPort: {{ int .port }} }
            {{- end }}
          env: {{- include "vlot.env" . | nindent 12 }}
          resources: {{ merge (deepCopy $values.resources) (dict "requests" (pick $values.resources.limits "memory")) | toJson }}
          {{- if $preStopSeconds }}
          # The node serves until Services and load balancers have stopped sending it new connections.
          lifecycle:
            preStop:
              exec: { command: [sleep, {{ quote $preStopSeconds }}] }
          {{- end }}
          {{- if and (gt (int $values.shards) 1) $values.probes.waitForAllShards }}
          # The other probes see only the first node. Without this one, an update could stop a second node of a shard that is still loading.
          startupProbe:
            exec:
              command:
                - sh
                - -c
                # It skips a node that has never been a member: a new shard forms only when the update has reached the first three pods.
                - |
                  while [ $# -gt 0 ]; do
                    [ ! -e "$VLOT_DIR/$1" ] || vlot wait "${VLOT_ADDR%:*}:$2" --timeout 1{{ if $values.tls.enabled }} --tls{{ end }} || exit 1
                    shift 2
                  done
                - probe
                {{- range until (int $values.shards) }}
                - shard-{{ add1 . }}.member
                - {{ add 6379 . | quote }}
                {{- end }}
            periodSeconds: 5
            timeoutSeconds: {{ add 10 (mul 2 $values.shards) }}
            # A restart does not help a node that is loading or waiting for others.
            failureThreshold: 1000000
          {{- end }}
          readinessProbe:
            httpGet: { path: /readyz, port: operators, scheme: {{ $scheme }} }
            {{- range $field, $number := $values.probes.readiness }}
            {{ $field }}: {{ int $number }}
            {{- end }}
          livenessProbe:
            httpGet: { path: /livez, port: operators, scheme: {{ $scheme }} }
            {{- range $field, $number := $values.probes.liveness }}
            {{ $field }}: {{ int $number }}
            {{- end }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: temporary, mountPath: /tmp }
            {{- if $values.tls.enabled }}
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- end }}
            {{- if $values.archive.claimName }}
            - { name: archive, mountPath: /archive }
            {{- end }}
            {{- if $values.archive.keySecretName }}
            - { name: archive-key, mountPath: /archive-key, readOnly: true }
            {{- end }}
            {{- range $values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range $values.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - {{ merge (dict "name" "temporary") ($values.storage.temporary | default (dict "emptyDir" dict)) | toJson }}
        {{- /* Mode 288 is 0440. */}}
        {{- if $values.tls.enabled }}
        - name: tls
          secret: { secretName: {{ include "vlot.tlsSecret" . | quote }}, defaultMode: 288 }
        {{- end }}
        {{- with $values.archive.claimName }}
        - name: archive
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
        {{- with $values.archive.keySecretName }}
        - name: archive-key
          secret: { secretName: {{ quote . }}, defaultMode: 288 }
        {{- end }}
        {{- range $values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote $values.storage.size }}
