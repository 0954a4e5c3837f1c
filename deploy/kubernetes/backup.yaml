# A daily set of backups, with ../backup.sh. toolbox.yaml claims the volume, and has it at /backups.
# See docs/OPERATIONS.md#scheduled-backups.

apiVersion: batch/v1
kind: CronJob
metadata:
  name: stele-backup
  labels: &labels { app.kubernetes.io/name: stele-backup }
spec:
  # The alert SteleBackupOld expects a set every day.
  schedule: "17 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 4
      # A backup that hangs would keep the next one from starting.
      activeDeadlineSeconds: 43200
      # Its log stays for a day.
      ttlSecondsAfterFinished: 86400
      template:
        metadata: { labels: *labels }
        spec:
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          automountServiceAccountToken: false
          enableServiceLinks: false
          # Only one node can mount the volume.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector: { matchLabels: { app.kubernetes.io/name: stele-toolbox } }
          containers:
            - name: backup
              image: stele
              command: [stele-backup, --sets, "7", /backups]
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
                - { name: backups, mountPath: /backups }
                - { name: certificates, mountPath: /certificates }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: backups-stele-toolbox-0 }
            - name: certificates
              secret: { secretName: stele-operator }
