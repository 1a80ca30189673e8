# An application with a vlot gateway in each pod, for a Helm release named vlot in the same namespace: see docs/reference/kubernetes.md.
# It needs Kubernetes 1.29 or later, for sidecar containers.

apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      # If the chart has networkPolicy.clients, that list must select these labels.
      labels: { app: shop }
    spec:
      # The variables of the Service vlot, such as VLOT_PORT, are not options.
      enableServiceLinks: false
      initContainers:
        - name: vlot-gateway
          image: registry.example/vlot:0.20.0
          # A sidecar: it starts before the application, and stops after it.
          restartPolicy: Always
          env:
            - { name: VLOT_ROLE, value: gateway }
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: VLOT_JOIN
              value: vlot-0.vlot-nodes.$(NAMESPACE):6379,vlot-1.vlot-nodes.$(NAMESPACE):6379,vlot-2.vlot-nodes.$(NAMESPACE):6379
            - { name: VLOT_BIND, value: 127.0.0.1 }
            - { name: VLOT_METRICS_PORT, value: "9121" }
            - name: VLOT_GATEWAY_TOKEN
              valueFrom:
                secretKeyRef: { name: vlot-gateway, key: token }
          # The application starts when this succeeds. An httpGet probe cannot reach the loopback address.
          startupProbe:
            exec:
              command:
                - bash
                - -c
                - exec 3<>/dev/tcp/127.0.0.1/9121 && printf 'GET /readyz HTTP/1.0\r\nHost:127.0.0.1\r\n\r\n' >&3 && read -r _ status _ <&3 && [ "$status" = 200 ]
            periodSeconds: 1
            failureThreshold: 120
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 512Mi }
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop
          image: registry.example/shop:1.0
          env:
            - { name: REDIS_URL, value: "redis://127.0.0.1:6379" }
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef: { name: vlot, key: password }
