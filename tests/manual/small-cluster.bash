# shellcheck shell=bash
# The cluster that some pages for operators take for granted: a server and two nodes with ACLs on, and a running job.

start_server() {
    drover agent -server -bootstrap-expect 1 -acl-enabled -node server1 -bind 127.0.0.1 -data-dir "$PWD/$1" \
        >"$1.log" 2>&1 &
    agents[0]=$!
    eventually curl -sf -o /dev/null http://127.0.0.1:4646/v1/status/leader
}

node_is_ready() { drover node status | grep -q "$1 .* ready"; }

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
    agents+=($!)
    eventually node_is_ready "client$1"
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

end_the_cluster() {
    drover job stop web
    kill "${agents[@]}"
    wait
}
