# shellcheck shell=bash
# The cluster that docs/operate/operations.md takes for granted: a server and two nodes with ACLs on, and a running job.

start_server() {
    drover agent -server -bootstrap-expect 1 -acl-enabled -node server1 -bind 127.0.0.1 -data-dir "$PWD/$1" \
        >"$1.log" 2>&1 &
    server=$!
    until curl -sf http://127.0.0.1:4646/v1/status/leader >/dev/null; do sleep 0.5; done
}

# start_client NUMBER
start_client() {
    cat >"client$1.hcl" <<END
ports { http = 464$(($1 + 2)) }
plugin "raw_exec" {
  config { enabled = true }
}
END
    drover agent -client -config "client$1.hcl" -node "client$1" -bind 127.0.0.1 -data-dir "$PWD/client$1" \
        -servers 127.0.0.1:4647 >"client$1.log" 2>&1 &
    clients+=($!)
    until drover node status | grep -q "client$1 .* ready"; do sleep 0.5; done
}

a_cluster_with_a_job() {
    start_server server
    NOMAD_TOKEN=$(drover acl bootstrap -t '{{.SecretID}}')
    export NOMAD_TOKEN
    start_client 1
    drover job init
    sed -i 's/driver = "docker"/driver = "raw_exec"/; /^ *image /d; s/"example"/"web"/' example.nomad.hcl
    drover job run example.nomad.hcl && drover var put app/db password=secret && start_client 2
}

# The servers are lost, and a new one starts at the same address with an empty data directory.
new_servers() {
    kill -KILL "$server"
    wait "$server"
    start_server new-server
    drover operator snapshot restore backup.snap 2>&1 | grep -q 'acl bootstrap'
}

# The variable can be read only if the root keys were restored too.
at_the_end() {
    [ "$(drover var get -item password app/db)" = secret ] || return
    drover job stop web
    kill "${clients[@]}" "$server"
    wait
}
