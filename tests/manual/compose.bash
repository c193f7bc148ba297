# shellcheck shell=bash
# Checks between the blocks of docs/start/compose.md: the cluster that COMPOSE_PROJECT_NAME names is closed to other
# machines and to web pages, and deploy/chaos leaves it alone.

the_cluster_is_closed() (
    set -e
    mapfile -t containers < <(deploy/cluster compose ps -q)
    published=$(printf '%s\n' "${containers[@]}" | xargs -n1 docker port | awk '{ print $3 }')
    [ "$(cut -d: -f1 <<<"$published" | sort -u)" = 127.0.0.1 ]
    [ "$(docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' "${containers[@]}" | sort -u)" = on-failure ]
    for port in "$DROVER_HTTP1" "$DROVER_HTTP2" "$DROVER_HTTP3"; do
        curl -sf "localhost:$port/v1/jobs" >/dev/null
        curl -s -H 'Host: pages.example' "127.0.0.1:$port/v1/jobs" | grep -q trusted_hosts
    done
)

# The containers with the time of their start, and the volumes.
users_cluster() {
    deploy/cluster compose ps -q | xargs docker inspect -f '{{.Id}} {{.State.Status}} {{.State.StartedAt}}' | sort
    docker volume ls -q --filter "name=${COMPOSE_PROJECT_NAME}_"
}
chaos_volumes() { docker volume ls -q --filter name=drover-chaos-; }

note_the_cluster() {
    noted=$(users_cluster && chaos_volumes)
    deploy/chaos --no-such-option 2>/dev/null
    [ $? = 2 ] && [ -n "$noted" ]
}

the_cluster_is_untouched() { diff <(echo "$noted") <(users_cluster && chaos_volumes); }
