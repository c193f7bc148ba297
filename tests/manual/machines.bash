# shellcheck shell=bash
# The machines of docs/operate/production.md, inside the page's own network. Each has its own address, /etc/drover and
# data, as after the package's installation. The programs in stand-ins take the place of ssh, scp and systemctl.

# make_machines CHECKOUT
make_machines() {
    export MACHINES=$TMPDIR/machines UNIT=$1/deploy/systemd/drover.service PATH=$1/tests/manual/stand-ins:$PATH
    mkdir "$MACHINES" && mount -t tmpfs none "$MACHINES" && mount -t tmpfs none /usr/share/doc &&
        install -D -m 644 "$1/deploy/prometheus/alerts.yml" /usr/share/doc/drover/alerts.yml || return
    # A small /etc of its own gets the mount point, so that the real one stays as it is.
    mkdir -p "$MACHINES/etc/drover" && cp -L /etc/{passwd,group,hosts,resolv.conf,ld.so.cache} "$MACHINES/etc" &&
        mount --bind "$MACHINES/etc" /etc || return
    ip link add lan type bridge && ip address add 10.0.0.100/24 dev lan && ip link set lan up || return
    local number
    for number in 1 2 3 4 5 11 12 13; do
        make_machine "$number" && scp "$1/deploy/agent.hcl" "root@10.0.0.$number:/etc/drover/" || return
    done
}

# make_machine NUMBER: a sleeping process keeps the machine's namespaces.
make_machine() {
    unshare --net --mount sleep infinity &
    local process=$! address=10.0.0.$1
    eventually grep -qx sleep "/proc/$process/comm"
    echo "$process" >"$MACHINES/$address"
    ip link add "to$1" type veth peer name eth0 netns "$process" && ip link set "to$1" master lan up || return
    ssh "root@$address" sh -es "$address" <<'END'
ip link set lo up
ip address add "$1/24" dev eth0
ip link set eth0 up
ip route add default via 10.0.0.100
for folder in /etc/drover /var/lib /var/backups /run; do mount -t tmpfs -o mode=755 none "$folder"; done
END
}

# The control groups of tasks would outlive the namespaces.
end_machines() {
    local number
    for number in 11 12; do
        ssh "root@10.0.0.$number" 'systemctl stop drover && drover agent -config /etc/drover -end-tasks'
    done
}

three_servers_are_healthy() {
    local health
    until health=$(drover operator autopilot health) && [[ $health = *'Healthy: true'*'FailureTolerance: 1'* ]]; do
        sleep 1
    done
}

# The job of the production page has one allocation, whose task has never restarted.
the_job_ran_on() {
    [ "$(drover job allocs -json hello | jq -c 'map([.ClientStatus, .TaskStates.sleep.Restarts])')" = '[["running",0]]' ]
}
