# shellcheck shell=bash
# The machines of docs/operate/production.md, inside the page's own network. Each has its own name, address, home,
# /etc/drover and data, as after the package's installation. The folder stand-ins has ssh, scp and systemctl.

# make_machines CHECKOUT
make_machines() {
    export CHECKOUT=$1
    export MACHINES=$TMPDIR/machines UNIT=$1/deploy/systemd/drover.service PATH=$1/tests/manual/stand-ins:$PATH
    mkdir "$MACHINES" && mount -t tmpfs none "$MACHINES" && mount -t tmpfs none /usr/share/doc &&
        install -D -m 644 "$1/deploy/prometheus/alerts.yml" /usr/share/doc/drover/alerts.yml || return
    # A small /etc of its own gets the mount point, so that the real one stays as it is.
    mkdir -p "$MACHINES/etc/drover" && cp -L /etc/{passwd,group,hosts,resolv.conf,ld.so.cache} "$MACHINES/etc" &&
        { [ ! -d /etc/alternatives ] || cp -a /etc/alternatives "$MACHINES/etc"; } &&
        mount --bind "$MACHINES/etc" /etc || return
    ip link add lan type bridge && ip address add 10.0.0.100/24 dev lan && ip link set lan up || return
    local number
    for number in 1 2 3 4 5 11 12 13; do
        make_machine "$number" && scp "$1/deploy/agent.hcl" "root@10.0.0.$number:/etc/drover/" || return
    done
}

# make_machine NUMBER: a sleeping process keeps the machine's namespaces.
make_machine() {
    unshare --net --mount --uts sleep infinity &
    local process=$! address=10.0.0.$1
    eventually grep -qx sleep "/proc/$process/comm"
    echo "$process" >"$MACHINES/$address"
    ip link add "to$1" type veth peer name eth0 netns "$process" && ip link set "to$1" master lan up || return
    ssh "root@$address" sh -es "$address" "machine$1" <<'END'
ip link set lo up
ip address add "$1/24" dev eth0
ip link set eth0 up
ip route add default via 10.0.0.100
for folder in /etc/drover /var/lib /var/backups /run; do mount -t tmpfs -o mode=755 none "$folder"; done
mkdir -p /run/systemd/system "$HOME"
echo "$2" >/proc/sys/kernel/hostname
END
}

# The control groups of tasks would outlive the namespaces.
end_machines() {
    local machine
    for machine in "$MACHINES"/10.*; do end_machine "${machine##*/}"; done
}

# end_machine ADDRESS
end_machine() {
    ssh "root@$1" 'systemctl stop drover && if [ -d /var/lib/drover/client ]; then
        drover agent -config /etc/drover -end-tasks
    fi'
}

# The terminal keeps the output of each block in a file. places.py puts these variables into the pages' blocks.
# shellcheck disable=SC2034
read_what_init_printed() {
    local printed
    printed=$(grep -l 'drover context add -ca-pin' "$TMPDIR"/*.out) || return
    { read -r _ _ _ _ FIRST_TOKEN && read -r _ _ _ _ SECOND_TOKEN; } < <(grep 'drover cluster join' "$printed")
    read -r _ _ _ _ CA_PIN _ _ MANAGEMENT_TOKEN < <(grep 'drover context add' "$printed")
    read -r BACKUP_KEY < <(tail -n 1 "$printed")
}

# join_as ROLE ADDRESS [FLAG...]
join_as() { drover cluster token create -role "$1" -quiet | ssh "root@$2" drover cluster join "${@:3}" 10.0.0.1 -; }
a_node_has_joined() { join_as node 10.0.0.11; }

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
