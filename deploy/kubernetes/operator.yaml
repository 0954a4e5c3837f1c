# Only for scripts that were written for 0.9 or earlier, and run: kubectl exec stele-operator -- stele status.
# toolbox.yaml replaces it. This pod blocks `kubectl drain`, and its files are lost when it is deleted.

apiVersion: v1
kind: Pod
metadata:
  name: stele-operator
spec:
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    seccompProfile: { type: RuntimeDefault }
  automountServiceAccountToken: false
  enableServiceLinks: false
  # It only waits for commands, and ends with no work to finish.
  terminationGracePeriodSeconds: 1
  containers:
    - name: operator
      image: stele
      command: [sleep, infinity]
      # For `stele backup`.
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
        - { name: certificates, mountPath: /certificates }
  volumes:
    - name: data
      emptyDir: {}
    - name: certificates
      secret: { secretName: stele-operator }
