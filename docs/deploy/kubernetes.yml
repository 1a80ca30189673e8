# A cluster of three nodes in Kubernetes: docs/install.md lists the prerequisites.

apiVersion: v1
kind: Service
metadata:
  name: vlot
  labels: { app: vlot }
spec:
  # For clients. Any node will do: each presents itself as one standalone Redis.
  selector: { app: vlot }
  ports:
    - { name: redis, port: 6379 }
---
apiVersion: v1
kind: Service
metadata:
  name: vlot-nodes
  labels: { app: vlot }
spec:
  # Gives each node its own DNS name even before it is ready: no node is ready until the nodes have found each other.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: vlot }
  ports:
    - { name: redis, port: 6379 }
    - { name: operators, port: 9121 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: vlot
spec:
  # Two of three are a majority.
  maxUnavailable: 1
  selector:
    matchLabels: { app: vlot }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: vlot
  labels: { app: vlot }
spec:
  serviceName: vlot-nodes
  replicas: 3
  # Start pods in parallel: the first pod cannot become ready without a second one.
  podManagementPolicy: Parallel
  # A rolling update continues once a node has been ready this long, which gives it time to catch up.
  minReadySeconds: 15
  selector:
    matchLabels: { app: vlot }
  template:
    metadata:
      labels: { app: vlot }
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      # One pod per machine: losing a machine with two pods would lose the majority.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: vlot }
      # Spread across zones if possible. To require three zones, use DoNotSchedule and add minDomains: 3.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: vlot }
      containers:
        - name: vlot
          image: registry.example/vlot:0.15.0
          # Pods beyond the first three leave the cluster when they stop, so that scaling down leaves no voters behind.
          command:
            - sh
            - -c
            - case $POD in *-[012]) ;; *) export VLOT_LEAVE_ON_SHUTDOWN=yes ;; esac; exec vlot
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: operators, containerPort: 9121 }
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: VLOT_REQUIREPASS
              valueFrom: { secretKeyRef: { name: vlot, key: password } }
            - name: VLOT_CLUSTER_PASSWORD
              valueFrom: { secretKeyRef: { name: vlot, key: cluster-password } }
            - name: VLOT_ADDR
              value: $(POD).vlot-nodes.$(NAMESPACE):6379
            - name: VLOT_JOIN
              value: vlot-0.vlot-nodes.$(NAMESPACE),vlot-1.vlot-nodes.$(NAMESPACE),vlot-2.vlot-nodes.$(NAMESPACE)
            - { name: VLOT_BOOTSTRAP_EXPECT, value: "3" }
            # To use four cores in each pod: four nodes on ports 6379 to 6382, which divide the data and the pod's memory.
            # - { name: VLOT_PROCESSES, value: "4" }
            - { name: VLOT_FOLLOWER_MODE, value: standalone }
            # Half of the container's memory limit.
            - { name: VLOT_MAXMEMORY, value: 1gb }
          resources:
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          readinessProbe:
            httpGet: { path: /readyz, port: operators }
            periodSeconds: 2
          livenessProbe:
            httpGet: { path: /livez, port: operators }
            # A command that reads all data can take several seconds, and a restart would take longer.
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            # docs/memory.md says how much space the log and snapshots need.
            storage: 10Gi
