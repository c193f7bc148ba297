//! A node whose disks, firewall and bridge the tests take away.

use super::hosts::can;
use crate::setups::own_machine::{ATTENTION, Machine, VISIT};

const FLUSH: &str = r"printf '*nat\nCOMMIT\n*filter\nCOMMIT\n' | iptables-restore";
const DISK: &str = "truncate -s 64M /run/image; mkfs.ext4 -q /run/image; mkdir /run/disk; mount -o loop /run/image /run/disk";

#[test]
fn lost_rules_and_a_lost_bridge_come_back_behind_the_operators_rule() {
    // The stand-in of a test would add rules of its own for a moment.
    let Some(machine) = Machine::serving("", "probe_networks = false") else { return };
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
fn a_rule_that_the_operator_appends_comes_before_the_agents() {
    let Some(machine) = Machine::serving("", "") else { return };
    let visitor = "ip netns add v; ip link set eth1 netns v; ip -n v addr add 192.0.2.9/24 dev eth1; ip -n v link set eth1 up";
    machine.sh(&format!("{visitor}; iptables -P FORWARD DROP")).ok();
    let visit = format!("ip netns exec v {VISIT} || echo closed");
    machine.until(&visit, "page");
    machine.sh("iptables -A NOMAD-ADMIN -s 192.0.2.9 -j DROP").ok();
    assert!(machine.sh(&visit).ok().contains("closed"));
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
    machine.sh(&format!("{mount}; echo rows >/run/disk/file")).ok();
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
    let Some(machine) = Machine::start(DISK, "alloc_dir = \"/run/disk/alloc\"") else { return };
    // This is `EXT4_IOC_SHUTDOWN`.
    machine.sh(r#"perl -e 'ioctl(STDIN, 0x8004587D, $flags = pack("L", 0)) or die $!' </run/disk"#).ok();
    machine.until(ATTENTION, "The disk of /run/disk/alloc fails");
}

/// Thaws the disk also after a failure, because a process that waits for it cannot be killed.
struct Frozen<'a>(&'a Machine);

impl Drop for Frozen<'_> {
    fn drop(&mut self) {
        self.0.sh("fsfreeze --unfreeze /run/disk");
    }
}

#[test]
fn a_disk_that_hangs_is_reported_and_holds_up_no_stop() {
    if !can("which mkfs.ext4 fsfreeze && losetup --find") {
        return;
    }
    let dirs = "alloc_dir = \"/run/disk/alloc\"\nstate_dir = \"/run/disk/state\"\ndisk_free_mb = 2000";
    // With one thread for async work, a single write on it stops the agent.
    let prepare = format!("{DISK}; export TOKIO_WORKER_THREADS=1");
    let Some(machine) = Machine::serving(&prepare, dirs) else { return };
    let frozen = Frozen(&machine);
    machine.sh("fsfreeze --freeze /run/disk; $drover job stop -detach web").ok();
    machine.until(&format!("timeout 5 {ATTENTION}"), "has not responded for 30 seconds");
    machine.until("timeout 5 $drover operator api /v1/job/web/allocations", "\"complete\"");
    drop(frozen);
    machine.submit("next", "", "");
    machine.until(VISIT, "page");
}

#[test]
fn a_server_warns_of_its_own_disk() {
    let Some(machine) = Machine::start_with(
        "mkdir /run/audit; mount -t tmpfs -o size=100m none /run/audit; fallocate -l 95M /run/audit/old",
        "",
        "audit {\nenabled = true\nsink \"file\" { path = \"/run/audit/audit.log\" }\n}",
    ) else {
        return;
    };
    let shown = machine.until(ATTENTION, "The disk of /run/audit");
    assert!(shown.lines().any(|line| line.contains("Server") && line.contains("/run/audit")), "{shown}");
}

#[test]
fn a_bind_mount_within_one_file_system_is_missed_when_it_is_away() {
    let mount = "mkdir /run/real /run/data; touch /run/real/rows; mount --bind /run/real /run/data";
    let Some(machine) = Machine::start(mount, "host_volume \"data\" { path = \"/run/data\" }") else {
        return;
    };
    machine.sh("umount --lazy /run/data").ok();
    machine.until(ATTENTION, "no longer a mount point");
}
