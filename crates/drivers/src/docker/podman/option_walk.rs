//! Every option of a Podman task reaches the request, and a wrong one is named.

use driver_options::podman::read;
use serde_json::{Value, json};

use super::*;
use crate::TaskConfig;
use crate::docker::create_request::{ContainerError, describe};
use crate::docker::plugin_config::Settings;
use crate::option_walk::{cases, walk};

const CASES: &str = r#"
image | "docker://other:2" | "Image":"other:2"
command | "run" | "Cmd":["run"]
args | ["a"] | "Cmd":["a"]
entrypoint | "/e" | "Entrypoint":["/e"]
working_dir | "/srv" | "WorkingDir":"/srv"
hostname | "h" | "Hostname":"h"
labels | {"a": "b"} | "a":"b"
init | true | "Init":true
tty | true | "Tty":true
logging.driver | "journald" | "Type":"journald"
logging.options | {"max-size": "7m"} | "max-size":"7m"
logging.options | {"tag": "x"} | it needs journald
oom_score_adj | 7 | "OomScoreAdj":7
socket | "other" | does not use the socket "other"
auth.username | "u" | username: "u"
auth.password | "p" | password: "p"
auth.tls_verify | false | auth.tls_verify
auth_soft_fail | true | soft_fail: true
force_pull | true | forced: true
image_pull_timeout | "7s" | timeout_ns: 7000000000
ports | ["http"] | "HostPort":"20001"
port_map | {"http": 80} | "80/tcp"
network_mode | "task:db" | "NetworkMode":"container:db-0000
ipv4_address | "192.0.2.9" | "IPv4Address":"192.0.2.9" | {"network_mode": "own"}
ipv6_address | "fd00::9" | "IPv6Address":"fd00::9" | {"network_mode": "own"}
static_mac | "02:00:00:00:00:01" | "MacAddress":"02:00:00:00:00:01"
extra_hosts | ["db:192.0.2.7"] | "ExtraHosts":["db:192.0.2.7"]
volumes | ["/a:/b:ro,noexec"] | "/a:/b:ro,noexec"
tmpfs | ["/var:size=1m"] | "Tmpfs":{"/var":"size=1m"}
devices | ["/dev/null:r"] | "PathInContainer":"/dev/null","CgroupPermissions":"r"
devices | ["/dev/null:/dev/x"] | "PathInContainer":"/dev/x","CgroupPermissions":"rwm"
devices | ["nvidia.com/gpu=0:1"] | "DeviceIDs":["nvidia.com/gpu=0:1"]
readonly_rootfs | true | "ReadonlyRootfs":true
shm_size | "2m" | "ShmSize":2097152
memory_reservation | "1K" | "MemoryReservation":1024
memory_swap | "1gb" | "MemorySwap":1073741824
memory_swap | -1 | "MemorySwap":-1
memory_swappiness | 60 | "MemorySwappiness":60
cpu_hard_limit | true | "CpuQuota"
cpu_cfs_period | 5000 | "CpuPeriod":5000 | {"cpu_hard_limit": true}
pids_limit | 9 | "PidsLimit":9
ulimit | {"nofile": "5:6"} | "Soft":5,"Hard":6
sysctl | {"a.b": "1"} | "a.b":"1"
privileged | true | "Privileged":true
cap_add | ["SYS_TIME"] | "CapAdd":["SYS_TIME"]
cap_drop | ["KILL"] | "CapDrop":["KILL"]
security_opt | ["no-new-privileges"] | "no-new-privileges"
selinux_opts | ["disable"] | "label=disable"
apparmor_profile | "own" | "apparmor=own"
userns | "keep-id" | "UsernsMode":"keep-id"
ipc_mode | "host" | "IpcMode":"host""#;

fn description(task: &TaskConfig, plugin: Value) -> String {
    let plugin = config::Plugin { config: serde_json::from_value(plugin).unwrap(), args: Vec::new() };
    let described = || -> Result<String, ContainerError> {
        let options = read(&task.config, task.owner.alloc_id)?;
        let settings = Settings::of_podman(&[(NAME.to_owned(), plugin)].into())?.unwrap();
        let mut body = describe(task, &options, &settings, &options.image, 1000)?;
        super::adjust(&mut body, task, &options, &settings)?;
        let warnings = &options.podman.as_ref().unwrap().warnings;
        Ok(format!("{} {:?} {warnings:?}", serde_json::to_string(&body).unwrap(), options.pull))
    };
    described().unwrap_or_else(|error| error.to_string())
}

#[test]
fn every_option_of_podman_is_in_force_or_warned_about() {
    let open = json!({"allow_privileged": true, "allow_caps": ["all"], "volumes": {"enabled": true}});
    walk(NAME, &json!({"image": "box:1"}), &cases(CASES), |task| description(task, open.clone()));
}

#[test]
fn wrong_and_forbidden_options_are_named() {
    for (option, value, said) in [
        ("work_dir", json!("/"), "podman: unknown option \"work_dir\"; did you mean \"working_dir\"?"),
        ("init_path", json!("/i"), "podman: option \"init_path\" is not supported"),
        ("args", json!("a"), "podman: option \"args\" has to be a list of strings"),
        ("image", json!("oci-archive:a.tar"), "archives are not supported"),
        ("image", json!("docker://docker-archive:a.tar"), "archives are not supported"),
        ("ipc_mode", json!("host"), "needs allow_privileged"),
        ("userns", json!("host"), "needs allow_privileged"),
        ("shm_size", json!("99999999999g"), "is not a size"),
        ("devices", json!(["/dev/a:b:c:d"]), "is not of the form"),
        ("devices", json!(["a.com/b=c"]), "needs allow_privileged"),
        ("network_mode", json!("ns:/run/netns/a"), "needs allow_privileged"),
        ("privileged", json!(true), "privileged mode is disabled"),
        ("cap_add", json!(["SYS_ADMIN"]), "does not allow the following capabilities: sys_admin"),
        ("volumes", json!(["local:/a:O,upperdir=/srv,workdir=/w"]), "the overlay directories"),
        ("volumes", json!(["/etc:/a"]), "volumes are not enabled"),
    ] {
        let config = [("image".to_owned(), json!("box")), (option.to_owned(), value)].into();
        let task = TaskConfig {
            config,
            dirs: workdir::AllocDir::at("/a/1".into()).task("t"),
            ..TaskConfig::default()
        };
        let told = description(&task, json!({}));
        assert!(told.contains(said), "{told}");
    }
}

#[test]
fn a_podman_that_ignores_cdi_names_is_refused() {
    let takes = |version| super::check_takes_cdi_names(version).is_ok();
    assert_eq!(
        ["4.9.3", "5.3.2", "5.4.0", "5.10.1", "6.0.0-dev"].map(takes),
        [false, false, true, true, true]
    );
}
