# A patch for the StatefulSet of kubernetes.yml: TLS for clients and between nodes. docs/install.md says how to apply it.

apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: vlot
spec:
  template:
    spec:
      containers:
        - name: vlot
          env:
            - { name: VLOT_PORT, value: "0" }
            - { name: VLOT_TLS_PORT, value: "6379" }
            - { name: VLOT_TLS_CLUSTER, value: "yes" }
            # Clients need a password, but no certificate of their own.
            - { name: VLOT_TLS_AUTH_CLIENTS, value: "no" }
            - { name: VLOT_TLS_CERT_FILE, value: /tls/tls.crt }
            - { name: VLOT_TLS_KEY_FILE, value: /tls/tls.key }
            - { name: VLOT_TLS_CA_CERT_FILE, value: /tls/ca.crt }
          readinessProbe:
            httpGet: { scheme: HTTPS }
          livenessProbe:
            httpGet: { scheme: HTTPS }
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - name: tls
          secret: { secretName: vlot-tls, defaultMode: 0440 }
