//! An agent in a network of its own, whose address, firewall and resolver the test changes.

use std::process::Command;

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, Done, eventually};

const MACHINE: &str = r#"set -e; ip link set lo up; ip link add eth0 type veth peer name eth1; ip link set eth1 up
    ip addr add 192.0.2.1/24 dev eth0; ip link set eth0 up
    mount -t tmpfs none /var/lib; mount -t tmpfs none /run; mkdir -p /run/systemd/resolve; cd /run/systemd/resolve
    echo nameserver 192.0.2.53 >resolv.conf; echo nameserver 127.0.0.53 >stub-resolv.conf
    mount --bind stub-resolv.conf /etc/resolv.conf; exec "$@""#;

const JOB: &str = r#"job "web" {
  group "g" {
    network {
      mode = "bridge"
      port "p" { static = 8080 }
    }
    service {
      name     = "web"
      provider = "nomad"
      port     = "p"
    }
    task "t" {
      driver       = "exec"
      kill_timeout = "100ms"
      config {
        command = "/bin/sh"
        args    = ["-c", "cp /etc/resolv.conf local/index.html; exec busybox httpd -f -p 8080 -h local"]
      }
    }
  }
}"#;

#[test]
fn a_bridges_port_outlasts_old_firewall_rules_and_follows_a_new_address() {
    if !can("test -x /usr/lib/cni/portmap && which busybox curl && unshare --net iptables -S") {
        return;
    }
    let wrapper = ["unshare", "--net", "--mount", "sh", "-c", MACHINE, "sh"];
    let agent = Agent::start_under(&wrapper, &["-dev"], r#"client { network_interface = "eth0" }"#);
    let on_machine = |script: &str| {
        let mut command = Command::new("nsenter");
        command.args(["--net", "--mount", "--target", &agent.pid().to_string(), "sh", "-ec", script]);
        Done(command.env("drover", tests::bin()).env("NOMAD_ADDR", &agent.address).output().unwrap())
    };
    let until = |script: &str, part: &str| {
        eventually(script, || on_machine(script).text().contains(part).then_some(()))
    };
    let answers_at =
        |ip| until(&format!("curl -m 2 --noproxy '*' http://{ip}:8080/"), "nameserver 192.0.2.53");
    let run = format!("$drover job run -detach {}", agent.file("web.hcl", JOB).display());
    until(&run, "registration successful");
    answers_at("192.0.2.1");

    on_machine("iptables-save >/run/saved; $drover job stop -detach web").ok();
    until(
        "echo rules: $(iptables-save | grep -c 8080), networks: $(ls /run/netns | wc -l)",
        "rules: 0, networks: 0",
    );
    on_machine(&format!("iptables-restore </run/saved; {run}")).ok();
    answers_at("192.0.2.1");

    on_machine("ip addr del 192.0.2.1/24 dev eth0; ip addr add 192.0.2.2/24 dev eth0").ok();
    until("$drover service info web", "192.0.2.2:8080");
    answers_at("192.0.2.2");
}
