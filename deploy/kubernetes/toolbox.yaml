# The pod for the commands and files of an operator: kubectl exec stele-toolbox-0 -- stele status.
# docs/DEPLOY.md says how to start it.

apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: stele-toolbox
  labels: &labels { app.kubernetes.io/name: stele-toolbox }
spec:
  serviceName: stele-toolbox
  # Otherwise a pod that is not ready, as with a wrong image, would never be replaced.
  podManagementPolicy: Parallel
  selector: { matchLabels: *labels }
  template:
    metadata:
      labels: *labels
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8224" }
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
      terminationGracePeriodSeconds: 1
      # With local volumes, the backups should not be lost together with a member.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: { app.kubernetes.io/name: stele } }
      containers:
        - name: toolbox
          image: stele
          # Tells Prometheus the time of the last set that backup.yaml has made, or 0.
          command:
            - node
            - --eval
            - |
              http.createServer((request, response) => {
                fs.readFile('/backups/stele-backup.prom', (error, metrics) => {
                  response.setHeader('Content-Type', 'text/plain; version=0.0.4');
                  response.end(error ? 'stele_backup_timestamp_seconds 0\n' : metrics);
                });
              }).listen(8224);
          ports: [{ name: metrics, containerPort: 8224 }]
          workingDir: /data
          env:
            - { name: STELE_NATS, value: "tls://nats-1,tls://nats-2,tls://nats-3" }
            - { name: STELE_TLS_CA, value: /certificates/servers.pem }
            - { name: STELE_TLS_CERT, value: /certificates/operator.pem }
            - { name: STELE_TLS_KEY, value: /certificates/operator.key }
            - { name: STELE_INBOX_PREFIX, value: _INBOX.operator }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backups, mountPath: /backups }
            - { name: certificates, mountPath: /certificates }
      volumes:
        - name: certificates
          secret: { secretName: stele-operator }
  volumeClaimTemplates:
    # A restore needs room for a store of each member here, and a salvage for two.
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 50Gi } }
    # For backup.yaml: the sets that it keeps, and one more.
    - metadata: { name: backups }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 50Gi } }
