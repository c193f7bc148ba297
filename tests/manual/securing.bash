# shellcheck shell=bash
# Checks what docs/operate/securing.md says about renewed certificates. The page's blocks have set `server` and `client`.
# shellcheck disable=SC2154

reloads() { until [ "$(grep -c 'configuration reloaded' server.log)" = "$1" ]; do sleep 0.2; done; }
reachable_by_name() { drover node status -tls-server-name drover.example.com; }

at_the_end() {
    reloads 1
    reachable_by_name && ! grep 'lacks names' server.log || return
    rm global-server-nomad*.pem
    drover tls cert create -server
    kill -HUP "$server"
    reloads 2
    ! reachable_by_name && grep 'lacks names.*drover.example.com' server.log || return
    kill "$client" "$server"
    wait
}
