# docs/reference/kubernetes.md explains these values. Sizes are Kubernetes quantities, such as 512Mi or 2Gi.

# Name of the StatefulSet and of the Service for clients. Empty: the release's name, with "-vlot" added unless it contains "vlot".
fullnameOverride: ""

image:
  # Where you have pushed the image of docs/deploy/Containerfile. The default suits an image that is loaded into kind or minikube.
  repository: localhost/vlot
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Pods, at least three. Each has a copy of all data.
replicas: 3
# Nodes in each pod, one for each core. They divide the data and the pod's memory.
shards: 1

# Of each pod. The memory request defaults to the limit.
resources:
  requests:
    cpu: 500m
  limits:
    memory: 2Gi
# Limit on the data of each shard. Empty: half of a node's share of the memory limit, and less if that share is small.
maxmemory: ""

# Moves the values that are used least to the volume. Needs maxmemory.
tier:
  enabled: false
  # Memory for values in each node. Empty: a third of what the process leaves of the node's share.
  memory: ""

storage:
  # Size and class cannot be changed by an upgrade. docs/reference/memory.md says how much space the log and snapshots need.
  size: 10Gi
  className: ""
  # Volume source for TMPDIR, which backups and restores use. Empty: an emptyDir.
  temporary: {}

auth:
  # An existing Secret with the password for clients, and the entry cluster-token or else a password for the nodes. Empty: it has the name of the StatefulSet.
  secretName: ""
  passwordKey: password
  clusterPasswordKey: cluster-password

# TLS for clients and between nodes. Decide before the first start.
tls:
  enabled: false
  # An existing Secret with tls.crt, tls.key and ca.crt. Empty: the name of the StatefulSet with "-tls".
  secretName: ""
  # Whether clients need a certificate of their own besides the password.
  authClients: false

# The HTTP API.
http:
  enabled: false
  port: 8080

# The continuous archive. Set either url or claimName.
archive:
  # s3://bucket/prefix
  url: ""
  # For a store other than AWS.
  endpoint: ""
  region: ""
  # An existing Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecretName: ""
  # An existing ReadWriteMany claim, which all pods share.
  claimName: ""
  # An existing Secret with the entry archive.key. Empty: the archive is not encrypted.
  keySecretName: ""

# For clients.
service:
  type: ClusterIP
  annotations: {}
  # With type LoadBalancer: the address ranges that may connect, such as 192.0.2.0/24. Empty: all.
  loadBalancerSourceRanges: []

# Restricts connections to the pods. The lists have peers as in a NetworkPolicy. Empty: all pods of this namespace.
networkPolicy:
  enabled: false
  # May use the Redis protocol and the HTTP API.
  clients: []
  # May use the metrics and the console.
  monitoring: []

disruptionBudget:
  enabled: true
  maxUnavailable: 1

spread:
  # required: one pod for each machine. preferred is for tests: losing a machine with two of three pods loses the majority.
  machines: required
  # required: pods wait for three zones. Also preferred, or ignored.
  zones: preferred

probes:
  readiness:
    periodSeconds: 2
  # A command that reads all data can take several seconds, and a restart would take longer.
  liveness:
    periodSeconds: 10
    timeoutSeconds: 5
    failureThreshold: 6
  # With several shards, a pod that starts is not ready until all of its nodes serve.
  waitForAllShards: true

# A small Deployment that replaces the pods in an update, each only while all others are ready.
updater:
  # false leaves that to Kubernetes, which can restart a pod while another one is down.
  enabled: true
  resources:
    requests:
      cpu: 10m
      memory: 64Mi
    limits:
      memory: 128Mi

# An update continues once a pod has been ready this long, which gives its nodes time to catch up.
minReadySeconds: 15
# How long a pod that is being stopped continues to serve, so that load balancers can remove it first.
preStopSeconds: 5
# For the shutdown after that delay.
terminationGracePeriodSeconds: 60

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# Other options of docs/reference/options.md, such as maxmemory-policy: allkeys-lru.
options: {}

# Added to the container and the pod as they are.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
extraContainers: []
extraInitContainers: []
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# Added to the rule of spread.machines.
affinity: {}

# Leaves runAsUser, runAsGroup and fsGroup out of podSecurityContext, because OpenShift assigns them.
openShift: false
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
