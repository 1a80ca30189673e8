# A cluster of three nodes in Kubernetes: docs/install.md says what to do before.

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
  # Gives each node a name of its own, also before it is ready: until they have found each other none of them is.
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
  # One after the other would wait for the first to be ready, which takes a second.
  podManagementPolicy: Parallel
  # An update goes on when a node has served for so long: by then it has what it missed.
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
      # One pod on each machine: with two on one, the majority would fail with that machine.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: vlot }
      # In different zones where there are any. To insist on three zones, use DoNotSchedule and add minDomains: 3.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: vlot }
      containers:
        - name: vlot
          image: registry.example/vlot:0.10.0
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
            # To use four cores in each pod: nodes at the ports from 6379 to 6382, which share the data, and the memory.
            # - { name: VLOT_PROCESSES, value: "4" }
            - { name: VLOT_FOLLOWER_MODE, value: standalone }
            # Half of what the container may take.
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
            # A command over all data may take some seconds, and to be started anew takes longer.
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
            # docs/memory.md says how much the log and its snapshots take.
            storage: 10Gi
