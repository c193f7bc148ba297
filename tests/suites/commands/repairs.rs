//! A node on a machine of its own, whose disks, firewall and bridge the tests take away.

use std::process::Command;

use crate::commands::agent::{Agent, Done, eventually};
use crate::commands::hosts::can;

const MACHINE: &str = "set -e; ip link set lo up; ip link add eth0 type veth peer name eth1; ip link set eth1 up
    ip addr add 192.0.2.1/24 dev eth0; ip link set eth0 up; mount -t tmpfs none /var/lib; mount -t tmpfs none /run";
const FLUSH: &str = r"printf '*nat\nCOMMIT\n*filter\nCOMMIT\n' | iptables-restore";
const VISIT: &str = "curl -m 2 --noproxy '*' http://192.0.2.1:8080/";
const ATTENTION: &str = "$drover operator attention";

struct Machine(Agent);

impl Machine {
    fn start(prepare: &str, client: &str) -> Option<Machine> {
        can("test -x /usr/lib/cni/portmap && which busybox curl && unshare --net iptables -S").then(|| {
            let script = format!("{MACHINE}\n{prepare}\nexec \"$@\"");
            let config = format!("client {{\nnetwork_interface = \"eth0\"\n{client}\n}}");
            let wrapper = ["unshare", "--net", "--mount", "sh", "-c", &script, "sh"];
            let machine = Machine(Agent::start_under(&wrapper, &["-dev"], &config));
            machine.until("$drover node status", "ready");
            machine
        })
    }

    fn serving(prepare: &str, client: &str) -> Option<Machine> {
        let machine = Machine::start(prepare, client)?;
        machine.submit("web", "network {\nmode = \"bridge\"\nport \"p\" { static = 8080 }\n}", "");
        machine.until(VISIT, "page");
        Some(machine)
    }

    fn sh(&self, script: &str) -> Done {
        let mut command = Command::new("nsenter");
        command.args(["--net", "--mount", "--target", &self.0.pid().to_string(), "sh", "-ec", script]);
        Done(command.env("drover", tests::bin()).env("NOMAD_ADDR", &self.0.address).output().unwrap())
    }

    fn until(&self, script: &str, part: &str) -> String {
        eventually(&format!("{part:?} from {script}"), || {
            Some(self.sh(script).text()).filter(|text| text.contains(part))
        })
    }

    fn until_event(&self, job: &str, part: &str) -> String {
        self.until(&format!("$drover operator api /v1/job/{job}/allocations"), part)
    }

    fn submit(&self, name: &str, group: &str, task: &str) {
        let job = format!(
            r#"job "{name}" {{
              group "g" {{
                {group}
                task "t" {{
                  {task}
                  driver       = "exec"
                  kill_timeout = "100ms"
                  config {{
                    command = "/bin/sh"
                    args    = ["-c", "echo page >local/index.html; exec busybox httpd -f -p 8080 -h local"]
                  }}
                }}
              }}
            }}"#
        );
        self.sh(&format!("$drover job run -detach {}", self.0.file("job.hcl", &job).display())).ok();
    }
}

#[test]
fn lost_rules_and_a_lost_bridge_come_back_behind_the_operators_rule() {
    let Some(machine) = Machine::serving("", "") else { return };
    let rules = || machine.sh("iptables-save | grep '^-A' | sort").ok();
    let (before, own) = (rules(), "FORWARD -s 198.51.100.1/32 -j DROP");
    let reload = FLUSH.replace("*filter", &format!("*filter\\n-A {own}"));
    machine.sh(&format!("{reload}; ip link delete nomad")).ok();
    machine.until_event("web", "The firewall rules of");
    machine.until_event("web", "The bridge of");
    machine.until(VISIT, "page");
    assert!(machine.sh("iptables -S FORWARD 1; iptables -D FORWARD 1").ok().contains(own));
    assert_eq!(rules(), before);
    assert!(!machine.until_event("web", "running").contains("Restarting"));
}

#[test]
fn a_repair_waits_for_the_operators_vanished_rules() {
    let own = "iptables -N NOMAD-ADMIN; iptables -A NOMAD-ADMIN -s 198.51.100.1 -j DROP";
    let Some(machine) = Machine::serving(own, "state_dir = \"/run/state\"") else { return };
    machine.until("cat /run/state/firewall.json", "NOMAD-ADMIN");
    machine.sh(FLUSH).ok();
    machine.until(ATTENTION, "NOMAD-ADMIN have vanished");
    assert!(!machine.sh("iptables-save").ok().contains("8080"));
    machine.sh(own).ok();
    machine.until(VISIT, "page");
    assert!(machine.sh("iptables -S NOMAD-ADMIN 1").ok().contains("DROP"));
}

#[test]
fn without_repairs_the_loss_is_reported() {
    let Some(machine) = Machine::serving("", "repair_networks = false") else { return };
    machine.sh(FLUSH).ok();
    machine.until(ATTENTION, "client.repair_networks is off");
    assert!(!machine.sh("iptables-save").ok().contains("8080"));
}

#[test]
fn a_node_without_forwarding_and_plugins_takes_no_bridge_until_they_are_back() {
    let plugins = "ln -s /usr/lib/cni /run/plugins";
    let Some(machine) = Machine::serving(plugins, "cni_path = \"/run/plugins\"") else { return };
    machine.sh("echo 0 >/proc/sys/net/ipv4/ip_forward; mount -t tmpfs none /usr/lib/cni").ok();
    machine.until(ATTENTION, "net.ipv4.ip_forward=1");
    machine.until(ATTENTION, "Install the plugins again");
    machine.submit("bridged", "network { mode = \"bridge\" }", "");
    machine.until("$drover job explain bridged", "network is broken");
    machine.submit("plain", "", "");
    machine.until_event("plain", "Task started");
    machine.sh("echo 1 >/proc/sys/net/ipv4/ip_forward; umount /usr/lib/cni").ok();
    machine.until_event("bridged", "Task started");
}

#[test]
fn a_job_and_a_task_wait_for_the_disk_of_their_volume() {
    let Some(machine) = Machine::start("", "host_volume \"data\" { path = \"/run/late\" }") else { return };
    let volume = "volume \"v\" {\ntype = \"host\"\nsource = \"data\"\n}";
    machine.submit("db", volume, "volume_mount {\nvolume = \"v\"\ndestination = \"/data\"\n}");
    machine.until(ATTENTION, "volume missing");
    machine.until("$drover job explain db", "waits for its directory /run/late");
    let mount = "mount -t tmpfs -o size=10m none /run/disk";
    machine
        .sh(&format!("mkdir /run/disk; {mount}; fallocate -l 9700k /run/disk/file; ln -sT disk /run/late"))
        .ok();
    machine.until_event("db", "Task started");
    machine.until(ATTENTION, "The disk of /run/late has a tenth or less");

    machine.sh("umount --lazy /run/disk").ok();
    machine.until(ATTENTION, "no longer a mount point");
    let allocs: serde_json::Value = serde_json::from_str(&machine.until_event("db", "running")).unwrap();
    machine.sh(&format!("$drover alloc restart {}", allocs[0]["ID"])).ok();
    machine.until_event("db", "Waiting for the directory /run/late");
    machine.sh(mount).ok();
    machine.until(VISIT, "page");
}

#[test]
fn a_dynamic_volume_follows_its_disk_and_is_never_made_again() {
    let Some(machine) = Machine::start("", "host_volumes_dir = \"/run/volumes\"") else { return };
    machine.sh(r#"printf 'type = "host"\nname = "data"\n' | $drover volume create -"#).ok();
    let state = "$drover operator api '/v1/volumes?type=host'";
    machine.sh("mount -t tmpfs none /run/volumes").ok();
    machine.until(state, "unavailable");
    assert_eq!(machine.sh("ls /run/volumes; umount --lazy /run/volumes").ok(), "");
    machine.until(state, "ready");
}

#[test]
fn a_disk_that_fails_is_noticed_while_no_task_starts() {
    if !can("which mkfs.ext4 perl && losetup --find") {
        return;
    }
    let disk = "truncate -s 32M /run/image; mkfs.ext4 -q /run/image; mkdir /run/disk; mount -o loop /run/image /run/disk";
    let Some(machine) = Machine::start(disk, "alloc_dir = \"/run/disk/alloc\"") else { return };
    // This is `EXT4_IOC_SHUTDOWN`.
    machine.sh(r#"perl -e 'ioctl(STDIN, 0x8004587D, $flags = pack("L", 0)) or die $!' </run/disk"#).ok();
    machine.until(ATTENTION, "The disk of /run/disk/alloc fails");
}
