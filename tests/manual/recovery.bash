# shellcheck shell=bash
# Loses the server of small-cluster.bash, which has set `agents`, and checks what docs/operate/recovery.md brings back.
# shellcheck disable=SC2154,SC2329

# A new server starts at the same address with an empty data directory.
new_servers() {
    drover operator snapshot save -key-file snapshot.key backup.snap || return
    kill -KILL "${agents[0]}"
    wait "${agents[0]}"
    start_server new-server
    drover operator snapshot restore -key-file snapshot.key backup.snap 2>&1 | grep -q 'acl bootstrap'
}

# The cluster of the production page keeps only a node, and its first machine is installed again.
the_three_machines_are_lost() {
    a_node_has_joined && drover operator snapshot save -no-key backup.snap || return
    local n
    for n in 1 2 3; do
        ssh "root@10.0.0.$n" 'systemctl stop drover && drover agent -config /etc/drover -end-tasks' || return
    done
    ssh root@10.0.0.1 'find /etc/drover -mindepth 1 ! -name rig.hcl -delete && rm -r /var/lib/drover /var/backups/* ~/.config' || return
    at_the_end() {
        eventually drover node meta read -node-id "$(drover node status -quiet -filter 'Name == "machine11"')"
        join_as both 10.0.0.4 && join_as both 10.0.0.5 && three_servers_are_healthy && the_secret_is_back
    }
}

# The variable can be read only if the root keys were restored too.
the_secret_is_back() { [ "$(drover var get -item password app/db)" = secret ]; }
at_the_end() { the_secret_is_back; }
