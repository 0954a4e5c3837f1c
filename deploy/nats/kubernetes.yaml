# The three NATS servers of server.conf on Kubernetes, each with a volume for JetStream. They have the addresses that
# ../kubernetes expects: nats-1, nats-2 and nats-3. docs/DEPLOY.md says how to start them.

apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: nats
  labels: &labels { app.kubernetes.io/name: nats }
spec:
  replicas: 3
  serviceName: nats
  ordinals: { start: 1 }
  podManagementPolicy: Parallel
  # As for the members: ../kubernetes/restart.sh replaces the pods.
  updateStrategy: { type: OnDelete }
  selector: &servers { matchLabels: *labels }
  template:
    metadata: { labels: *labels }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: *servers }
      containers:
        - name: nats
          # This variant has the wget of the probe.
          image: nats:2.15-alpine
          workingDir: /var/lib/nats
          args: [--config, /etc/nats/pod.conf]
          env:
            - { name: NATS_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          readinessProbe:
            exec: { command: [wget, -q, -Y, "off", -O, /dev/null, "http://127.0.0.1:8222/healthz"] }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/nats }
            - { name: certificates, mountPath: /var/lib/nats/certificates }
            - { name: configuration, mountPath: /etc/nats }
      volumes:
        - { name: certificates, secret: { secretName: nats-certificates } }
        - name: configuration
          projected: { sources: [{ configMap: { name: nats } }, { configMap: { name: nats-pod } }] }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nats
spec:
  maxUnavailable: 1
  # As for the members: pods that are not ready can always be replaced.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: nats }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: nats-pod
data:
  pod.conf: |
    include "server.conf"
    # The monitoring has no password, and shows the names that clients wait for. So only the pod itself may reach it.
    http: "127.0.0.1:8222"
---
apiVersion: v1
kind: Service
metadata:
  name: nats-1
spec:
  # The servers have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: nats-1 }
  ports: [{ name: clients, port: 4222 }, { name: routes, port: 6222 }]
---
apiVersion: v1
kind: Service
metadata:
  name: nats-2
spec:
  # The servers have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: nats-2 }
  ports: [{ name: clients, port: 4222 }, { name: routes, port: 6222 }]
---
apiVersion: v1
kind: Service
metadata:
  name: nats-3
spec:
  # The servers have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: nats-3 }
  ports: [{ name: clients, port: 4222 }, { name: routes, port: 6222 }]
