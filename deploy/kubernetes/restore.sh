#!/bin/sh
# Makes a new cluster from backups in the toolbox. See docs/RUNBOOK.md#most-members-are-lost.
#
#   sh restore.sh [--force] [--accept-loss]            # from /data/*.backup and the latest scheduled set
#   sh restore.sh [--force] [--accept-loss] PATH...    # from these files, and the backups in these directories
#
# It makes all new stores before it stops a member. `stele restore` refuses backups that may lack registers, unless it gets
# --accept-loss. install-stores.sh does the rest, and explains --force.
. "$(dirname "$0")/common.sh"
force='' accept=''
while :; do
  case ${1:-} in --force) force=$1 ;; --accept-loss) accept=$1 ;; *) break ;; esac
  shift
done
for path; do case $path in -*) usage '[--force] [--accept-loss] [PATH...]' ;; esac; done
ids=$(ids_of_pods)
await_toolbox
UNCHANGED='The new stores could not be made. No member or volume was changed.'

# shellcheck disable=SC2016
files=$(in_toolbox '
  if [ $# = 0 ]; then set -- /data $(find /backups -maxdepth 1 -name latest); fi
  for path; do
    path=$(realpath -e "$path")
    if [ -d "$path" ]; then find "$path" -mindepth 1 -maxdepth 1 -name "*.backup"; else echo "$path"; fi
  done' "$@") || fail "$UNCHANGED"
[ -n "$files" ] || fail "There is no backup in ${*:-/data or /backups/latest}. $UNCHANGED"
printf 'Restoring from:\n%s\n' "$files"
set --
while IFS= read -r file; do set -- "$@" "$file"; done <<END
$files
END

measure "$TOOLBOX" toolbox "$@"
patiently in_toolbox 'rm -rf restored'
for id in $ids; do
  patiently stele restore "$@" ${accept:+"$accept"} --id "$id" --members "$(echo "$ids" | tr ' ' ,)" --data "restored/$id" ||
    fail "$UNCHANGED"
  # The same files raise no new doubt, except that the backup of the stream gets older.
  accept=--accept-loss
done

status=0
sh "$HERE/install-stores.sh" ${force:+"$force"} restored || status=$?
patiently in_toolbox 'rm -rf restored'
exit "$status"
