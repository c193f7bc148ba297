# shellcheck shell=bash disable=SC2029
# Checks from outside which ports of docs/operate/ports.md are open. 203.0.113.0/24 stands for the internet, and exists
# only in the page's own network. Machines 1 and 2 have a private and a public address on one interface, and machines
# 3 and 4 only a public one. The odd ones have Docker, and the others use the CNI plugins.

four_machines_have_public_addresses() {
    local n
    # Both networks share one link here, and nothing translates addresses.
    nft delete table ip cloud && ip link delete public && ip address add 203.0.113.100/24 dev private || return
    for n in 1 2 3 4; do ssh "root@10.0.0.$n" ip address add "203.0.113.$n/24" dev eth1 || return; done
    for n in 3 4; do
        ssh "root@10.0.0.$n" "ip address del 10.0.0.$n/24 dev eth1 && ip route replace default dev eth1" || return
    done
    start_engine_on 10.0.0.1 && start_engine_on 10.0.0.3 || return
    ssh root@10.0.0.1 drover cluster init && read_what_init_printed || return
    drover context add -ca-pin "$CA_PIN" production 10.0.0.1 "$MANAGEMENT_TOKEN" && join_as node 10.0.0.2 || return
    for n in 3 4; do join_as node "10.0.0.$n" 2>&1 | grep 'has no private address' || return; done
}

# start_engine_on ADDRESS
start_engine_on() {
    ssh "root@$1" systemctl start docker && ssh "root@$1" "$CHECKOUT/tests/fixtures/busybox-image" busybox:1
}

responds() { curl -s -o /dev/null --max-time 5 "http://$1"; }

# only_www_is_public MACHINE PRIVATE_ADDRESS WWW_PORT ADMIN_PORT
only_www_is_public() {
    eventually responds "203.0.113.$1:$3"
    eventually ssh "root@10.0.0.$1" curl -s -o /dev/null --max-time 5 "http://$2:$4"
    ! responds "203.0.113.$1:$4"
}

# A server whose own port is closed gets its certificate, but no leader reaches it.
a_closed_port_is_named() {
    local join=(ssh root@10.0.0.5 drover cluster join 10.0.0.1 "$FIRST_TOKEN")
    ssh root@10.0.0.5 iptables -A INPUT -p tcp --dport 4647:4648 -j DROP || return
    "${join[@]}" -timeout 15s 2>&1 | tee closed.log | grep 'firewall must let them connect to 10.0.0.5:4647' || return
    ssh root@10.0.0.5 iptables -F INPUT && "${join[@]}"
}

at_the_end() {
    drover job run -detach site.nomad.hcl || return
    sed 's/"site"/"mapped"/; s/8080/8081/; s/9090/9091/; /mode =/d; /image /a ports = ["www", "admin"]' site.nomad.hcl |
        drover job run -detach - || return
    sed 's/"site"/"plain"/; s/8080/8082/; s/9090/9092/; s/"docker"/"exec"/; /image /d' site.nomad.hcl |
        drover job run -detach - || return
    local n
    for n in 0 1 2; do
        only_www_is_public 1 10.0.0.1 "808$n" "909$n" && responds "10.0.0.1:909$n" || return
        only_www_is_public 3 172.26.80.1 "808$n" "909$n" || return
    done
    only_www_is_public 2 10.0.0.2 8082 9092 && only_www_is_public 4 172.26.80.1 8082 9092 || return
    ssh root@10.0.0.11 'ip address add 192.168.0.11/24 dev eth1 && drover cluster init' 2>&1 |
        grep '10.0.0.11 (eth1), 192.168.0.11 (eth1)' && a_closed_port_is_named
}
