# Three members, each on a node of its own. docs/DEPLOY.md says what to prepare, and how to start them for the first time.

apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: stele
  labels: { app.kubernetes.io/name: stele }
spec:
  serviceName: stele
  # The number of members. Change it with resize.sh, and then here: otherwise the next `kubectl apply` stops members.
  replicas: 3
  ordinals: { start: 1 }
  # A new cluster serves once all of its members have met, so none of them may wait for another one to be ready.
  podManagementPolicy: Parallel
  # A rolling update of parallel pods takes one down even while another is not ready, and ignores the disruption budget.
  # So a change of this file restarts nothing: restart.sh does, within that budget.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app.kubernetes.io/name: stele }
  template:
    metadata:
      labels: { app.kubernetes.io/name: stele }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8223" }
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
      # With too few nodes, a pod stays pending: two members on one node would fail together.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: &members
                matchLabels: { app.kubernetes.io/name: stele }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: *members
      initContainers:
        # Waits for a store, and never makes one. An empty disk is either new or a replacement for a lost one, and nothing in
        # here can tell which. So somebody who knows makes the store, once in the life of a member.
        # It checks twice whether the member is stopped, because `member.sh stop` may succeed during its last pause.
        - name: store
          image: stele
          command:
            - sh
            - -c
            - |
              trap 'exit 1' TERM
              is_stopped() { [ -e "/stopped/n$INDEX" ]; }
              # The end of this container would kill a "stele init" that has just made the store.
              pause() { [ -z "$said" ] || sleep 2; }
              until [ -e /data/stele.sqlite ] && ! is_stopped && pause && ! is_stopped; do
                reason="There is no store on this disk, so the member waits. If the cluster is new, run init.sh."
                reason="$reason If this member had a store, its disk is lost: see docs/RUNBOOK.md#a-disk-is-lost"
                ! is_stopped || reason="The member is stopped. To start it, run: member.sh start n$INDEX"
                [ "$reason" = "$said" ] || echo "$reason"
                said=$reason
                sleep 1
              done
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # As the member has them: `stele init --learner` connects to NATS.
          env: &environment # The addresses of your NATS servers, as their certificates have them.
            - { name: STELE_NATS, value: "tls://nats-1,tls://nats-2,tls://nats-3" }
            - { name: STELE_TLS_CA, value: /certificates/servers.pem }
            - { name: STELE_TLS_CERT, value: /certificates/user.pem }
            - { name: STELE_TLS_KEY, value: /certificates/user.key }
            - { name: STELE_HTTP, value: "0.0.0.0:8223" }
            # 1 for the pod stele-1, which runs the member n1.
            - { name: INDEX, valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } } }
          volumeMounts: &mounts
            - { name: data, mountPath: /data }
            - { name: stopped, mountPath: /stopped }
            # Each member sees its own key only. So a renewed one reaches it only in a new pod: run restart.sh.
            - { name: certificates, mountPath: /certificates/servers.pem, subPath: servers.pem }
            - { name: certificates, mountPath: /certificates/user.pem, subPathExpr: n$(INDEX).pem }
            - { name: certificates, mountPath: /certificates/user.key, subPathExpr: n$(INDEX).key }
      containers:
        - name: member
          image: stele
          args: [node]
          env: *environment
          ports: [{ name: http, containerPort: 8223 }]
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
          resources:
            requests: { cpu: "1", memory: 512Mi }
          securityContext: *confined
          volumeMounts: *mounts
      volumes:
        - name: certificates
          secret: { secretName: stele-certificates }
        # Has a key for each member that member.sh has stopped. Its pod waits in the container `store`.
        - name: stopped
          configMap: { name: stele-stopped, optional: true }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
---
# Keeps a majority while nodes are drained, and while restart.sh runs.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: stele
spec:
  maxUnavailable: 1
  # By default, pods that are not ready cannot be evicted once two are, so a wrong setting could never be corrected.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: stele }
---
# For Prometheus: clients reach the members through NATS.
apiVersion: v1
kind: Service
metadata:
  name: stele
  labels: { app.kubernetes.io/name: stele }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: stele }
  ports: [{ name: http, port: 8223 }]
