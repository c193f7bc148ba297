#!/bin/sh
# The sample worker, which stands for your own image. It stores a result in `files` for each name in the list `items`.
# An item stays in the worker's own list until it is done, so a successor with the same index finishes it after a crash.
mine=taken-$NOMAD_ALLOC_INDEX
left=$MAX_ITEMS
trap 'left=0' TERM INT

queue() { timeout 10 redis-cli -e -h queue "$@"; }

work() {
    item=$(queue lindex "$mine" 0) || return
    if [ -z "$item" ]; then item=$(queue blmove items "$mine" left right 3) || return; fi
    if [ -z "$item" ]; then return 0; fi
    timeout 10 wget -q -O /dev/null --post-data "$item is done." "http://files:8000/cgi-bin/files?$item" || return
    queue lrem "$mine" 1 "$item" >/dev/null || return
    echo "$item is done."
    left=$((left - 1))
}

# It waits for a service that is away. To exit instead would use up the task's restarts.
while [ "$left" -gt 0 ]; do work || sleep 2; done
