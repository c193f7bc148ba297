//! A machine whose address `cluster init` has chosen comes back by itself with another one.

use std::process::Command;

use crate::nodes::hosts::can;
use crate::setups::agent::Done;

/// It runs in namespaces of its own, where the machine has only `eth0` and no container engine. `$0` is the binary.
const SCRIPT: &str = r#"
mount -t tmpfs none /run
ip link set lo up
ip link add eth0 type veth peer name other
ip link set other up
ip link set eth0 up
ip address add 10.7.0.1/24 dev eth0
"$0" cluster init -no-start -config-dir "$PWD/etc" -data-dir "$PWD/data" -backup-dir "$PWD/backups" >init.out
echo 'client { options { "driver.allowlist" = "raw_exec" } }' >etc/drivers.hcl
start() {
    "$0" agent -config etc >>agent.out 2>&1 &
    agent=$!
}
await() {
    for _ in $(seq 600); do
        "$0" node status -context cluster -address "https://$1:4646" -json >nodes.out 2>&1 &&
            grep -q "\"Address\": \"$1\"" nodes.out && grep -q '"Status": "ready"' nodes.out && return
        sleep 0.2
    done
    cat init.out agent.out nodes.out >&2
    exit 1
}
move() {
    ip address flush dev eth0
    ip address add "$1/24" dev eth0
}
mv drover/contexts/*.json drover/contexts/cluster.json
mv drover/contexts/*.pem drover/contexts/cluster.pem
start
await 10.7.0.1
move 10.7.0.2
await 10.7.0.2
kill "$agent"
wait "$agent" || true
move 10.7.0.3
start
await 10.7.0.3
"#;

#[test]
fn a_running_and_a_stopped_agent_follow_their_device() {
    if can("unshare --net --mount ip link add eth0 type veth peer name other") {
        let home = tempfile::tempdir().unwrap();
        let mut machine = Command::new("unshare");
        machine
            .args(["--net", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-ec", SCRIPT])
            .arg(tests::bin());
        machine.current_dir(home.path()).env_clear().env("XDG_CONFIG_HOME", home.path());
        Done(machine.env("PATH", std::env::var_os("PATH").unwrap()).output().unwrap()).ok();
    }
}
