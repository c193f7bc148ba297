# shellcheck shell=bash
# Uses the autoscaling group's token of docs/operate/joining.md, and checks that the context has the new server.

at_the_end() {
    local address
    for address in 10.0.0.12 10.0.0.13; do
        scp join.token "root@$address:/run/" || return
        ssh "root@$address" drover cluster join -token-file /run/join.token 10.0.0.2 || return
    done
    [ "$(drover node status | grep -c workers)" = 2 ] || return
    three_servers_are_healthy
    drover context list | grep 10.0.0.4 | grep -v 10.0.0.3
}
