# shellcheck shell=bash
# Checks between the blocks of docs/start/compose.md: deploy/chaos leaves alone the cluster that COMPOSE_PROJECT_NAME names.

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
