# shellcheck shell=bash
# Checks of a running compose cluster, for tests/compose/secure and the guide to failover tests. A check is a subshell
# that ends at the first failure. Source this file in the root of the repository.

# await TEXT COMMAND...: until the command succeeds, for two minutes at most.
await() {
    local text=$1 deadline=$((SECONDS + 120))
    shift
    until "$@"; do
        if [ $SECONDS -ge $deadline ]; then
            echo "$text did not happen within two minutes" >&2
            return 1
        fi
        sleep 0.5
    done
}

container_of() { deploy/cluster compose ps -q "$1"; }
# inside CONTAINER ARGUMENT...: runs drover there.
inside() { docker exec -i -e NOMAD_TOKEN -e NOMAD_CLI_SHOW_HINTS=0 "$1" drover "${@:2}"; }

# The sample jobs do what they say, and their containers outlive a restart of client4's agent.
samples_run() (
    set -e
    .ci/require 'the sample jobs' 'an engine that can run client4' test -n "$(container_of client4)" || exit 0
    server=$(container_of server1)
    tests/compose/samples "$server"
    before=$(task_containers)
    [ -n "$before" ]
    deploy/cluster compose restart client4
    await 'a command beside a task of the restarted client4' inside "$server" alloc exec -job web /bin/true </dev/null
    [ "$(task_containers)" = "$before" ]
)

# The containers of client4's tasks. Each mounts a directory of this cluster's volume.
task_containers() {
    docker ps "$@" --no-trunc --filter label=com.hashicorp.nomad.node_id --format '{{.ID}} {{.Mounts}}' |
        awk -v volume="/${COMPOSE_PROJECT_NAME}_client4/" 'index($0, volume) { print $1 }' | sort
}

# servers_explain_alike JOB: all servers give one explanation, and know that the job would move if its node were lost.
servers_explain_alike() (
    set -e
    mapfile -t servers < <(deploy/cluster compose ps -q server1 server2 server3)
    await 'one explanation from all servers' same_explanation "$1" "${servers[@]}"
    inside "${servers[0]}" operator api -X GET "/v1/job/$1/allocations" </dev/null |
        jq -c 'map(select(.ClientStatus == "running"))[0] | {LostNode: .NodeID}' |
        inside "${servers[1]}" operator api -X POST /v1/operator/whatif | grep -q '"AllocID"'
)

# same_explanation JOB SERVER...
same_explanation() {
    local server
    for server in "${@:2}"; do
        inside "$server" operator api -X GET "/v1/job/$1/explain" </dev/null | jq -c 'del(.Index)'
    done | uniq -c | grep -q "^ *$(($# - 1)) {"
}

# After `down`: no container, mount, volume or network of the cluster is left.
nothing_is_left() (
    set -e
    docker images --format '{{.Repository}}:{{.Tag}}' 'samples.invalid/*' | xargs -r docker rmi >/dev/null
    left=$(
        task_containers -a
        docker ps -a -q --filter "label=com.docker.compose.project=$COMPOSE_PROJECT_NAME"
        grep "/${COMPOSE_PROJECT_NAME}_" /proc/mounts || true
        for kind in volume network; do docker "$kind" ls -q --filter "name=${COMPOSE_PROJECT_NAME}_"; done
    )
    if [ -n "$left" ]; then echo "left behind: $left" >&2 && exit 1; fi
)
