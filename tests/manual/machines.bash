# shellcheck shell=bash
# What the tests of pages on clusters share. They reach their machines with the stand-ins in tests/rig/stand-ins.

# The terminal keeps the output of each block in a file. places.py puts these variables into the pages' blocks.
# shellcheck disable=SC2034
read_what_init_printed() {
    local printed
    printed=$(grep -l 'drover context add -ca-pin' "$TMPDIR"/*.out) || return
    { read -r _ _ _ _ FIRST_TOKEN && read -r _ _ _ _ SECOND_TOKEN; } < <(grep 'drover cluster join' "$printed")
    read -r _ _ _ _ CA_PIN _ _ MANAGEMENT_TOKEN < <(grep 'drover context add' "$printed")
    read -r BACKUP_KEY < <(tail -n 1 "$printed")
}

# join_as ROLE ADDRESS [FLAG...]
join_as() { drover cluster token create -role "$1" -quiet | ssh "root@$2" drover cluster join "${@:3}" 10.0.0.1 -; }
a_node_has_joined() { join_as node 10.0.0.11; }

three_servers_are_healthy() {
    local health
    until health=$(drover operator autopilot health) && [[ $health = *'Healthy: true'*'FailureTolerance: 1'* ]]; do
        sleep 1
    done
}

# The job of the production page has one allocation, whose task has never restarted.
the_job_ran_on() {
    [ "$(drover job allocs -json hello | jq -c 'map([.ClientStatus, .TaskStates.sleep.Restarts])')" = '[["running",0]]' ]
}
