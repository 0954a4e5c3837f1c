#!/bin/sh
# Runs a command, and ends it and its children if it takes too long:
#
#   sh bounded.sh SECONDS COMMAND...
#
# macOS has no `timeout`. The command takes the place of this shell, so it keeps its input and gets Ctrl-C.
family() {
  echo "$1"
  for child in $(pgrep -P "$1"); do family "$child"; done
}

# shellcheck disable=SC2086
guard() {
  left=$1
  while sleep 1 && kill -0 $$; do
    left=$((left - 1))
    [ "$left" -le 0 ] || continue
    late=$(family $$)
    kill $late
    sleep 1
    kill -9 $late
    return
  done
}

(guard "$1" &) </dev/null >/dev/null 2>&1
shift
exec "$@"
