# shellcheck shell=bash disable=SC2029
# Gives docs/guides/clustered-service.md its cluster and its accidents, and checks that all its jobs end up well.

three_machines_have_the_images() {
    local n root name
    cp "$CHECKOUT"/deploy/examples/clustered/* . && PYTHONPATH=$CHECKOUT/tests python3 -B -m rig.clustered "$PWD" >images || return
    for n in 1 2 3 4; do
        ssh "root@10.0.0.$n" systemctl start docker || return
        while read -r root name; do ssh "root@10.0.0.$n" docker import - "$name" <"$root" || return; done <images
    done
    ssh root@10.0.0.1 drover cluster init && read_what_init_printed || return
    drover context add -ca-pin "$CA_PIN" production 10.0.0.1 "$MANAGEMENT_TOKEN" || return
    join_as both 10.0.0.2 && join_as both 10.0.0.3 && three_servers_are_healthy
}

shut_down_the_third_machine() {
    ssh root@10.0.0.3 'touch /run/stopping && systemctl stop drover && systemctl stop docker && rm /run/stopping'
}

the_third_machine_has_rebooted() {
    [ -n "$(member_on machine3)" ] && shut_down_the_third_machine || return
    ssh root@10.0.0.3 'systemctl start docker && systemctl start drover' && three_servers_are_healthy
}

the_third_machine_is_away() { drover node status | grep -E 'machine3 .* (down|disconnected)'; }

the_third_machine_is_lost() { shut_down_the_third_machine && eventually the_third_machine_is_away; }

all_runs_have_ended() { [ "$(drover operator api '/v1/jobs?prefix=import/' | jq -c 'map(.Status)')" = '["dead","dead","dead"]' ]; }

at_the_end() {
    tar -tzf member.tar.gz | grep etcd/member/snap/db && [ -n "$(member_on machine4)" ] || return
    eventually all_runs_have_ended
    eventually drover operator attention
}
