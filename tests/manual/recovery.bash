# shellcheck shell=bash
# Loses the server of small-cluster.bash, which has set `agents`, and checks what docs/operate/recovery.md brings back.
# shellcheck disable=SC2154

# A new server starts at the same address with an empty data directory.
new_servers() {
    drover operator snapshot save -key-file snapshot.key backup.snap || return
    kill -KILL "${agents[0]}"
    wait "${agents[0]}"
    start_server new-server
    drover operator snapshot restore -key-file snapshot.key backup.snap 2>&1 | grep -q 'acl bootstrap'
}

# The variable can be read only if the root keys were restored too.
at_the_end() { [ "$(drover var get -item password app/db)" = secret ]; }
