#!/bin/sh
# Runs the job of backup.yaml now, prints its log, and fails if it does:
#
#   sh back-up.sh
. "$(dirname "$0")/common.sh"
[ $# = 0 ] || usage ''
job=$(kubectl create job "stele-backup-$(date +%s)-$$" --from cronjob/stele-backup --output name)
echo "Waiting for $job."
outcome=''
# Kubernetes ends the job after its activeDeadlineSeconds.
while [ -z "$outcome" ]; do
  sleep 1
  outcome=$(kubectl get "$job" --output 'jsonpath={.status.conditions[?(@.status=="True")].type}')
done
kubectl logs --selector "job-name=${job#*/}" --tail 20
case $outcome in *Complete* | *Success*) ;; *) fail "$job has not succeeded: $outcome." ;; esac
