//! The Docker driver's cases for `option_walk.rs`.

use serde_json::json;

use super::create_request::{ContainerError, describe};
use super::plugin_config::Settings;
use super::{names, without_effect};
use crate::option_walk::{Case, cases, walk};
use crate::{SharedNetwork, TaskConfig, TaskNetwork};

const IN_FORCE: &str = r#"
advertise_ipv6_address | true | advertise_ipv6 true
args | ["a"] | "Cmd":["a"]
auth.username | "u" | username: "u"
auth.password | "p" | password: "p"
auth.email | "e" | email: "e" | {"auth": {"username": "u"}}
auth.server_address | "s" | server: "s" | {"auth": {"username": "u"}}
auth_soft_fail | true | soft_fail: true
cap_add | ["chown"] | "CapAdd":["CHOWN"] | {"cap_drop": ["all"]}
cap_drop | ["fowner"] | "DAC_OVERRIDE","FSETID"
cgroupns | "private" | "CgroupnsMode":"private"
command | "c" | "Cmd":["c"]
container_exists_attempts | 9 | name_attempts 9
cpu_cfs_period | 2000 | "CpuPeriod":2000 | {"cpu_hard_limit": true}
cpu_hard_limit | true | "CpuQuota":
cpuset_cpus | "1-2" | "CpusetCpus":"1-2"
devices.host_path | "/dev/null" | "PathOnHost":"/dev/null"
devices.container_path | "/d" | "PathInContainer":"/d" | {"devices": {"host_path": "/dev/null"}}
devices.cgroup_permissions | "r" | "CgroupPermissions":"r" | {"devices": {"host_path": "/dev/null"}}
entrypoint | ["e"] | "Entrypoint":["e"]
force_pull | true | forced: true
group_add | ["audio"] | "GroupAdd":["audio"]
healthchecks.disable | true | "Test":["NONE"]
image | "other:2" | "Image":"other:2"
image_pull_timeout | "1s" | timeout_ns: 1000000000
init | true | "Init":true
interactive | true | "OpenStdin":true
ipc_mode | "shareable" | "IpcMode":"shareable"
labels | {"a": "b"} | "a":"b"
load | "a.tar" | archive: "a.tar"
logging.type | "local" | "Type":"local"
logging.driver | "gelf" | "Type":"gelf"
logging.config | {"tag": "t"} | "tag":"t"
memory_hard_limit | 1024 | "Memory":1073741824
network_mode | "own" | "NetworkMode":"own"
oom_score_adj | 7 | "OomScoreAdj":7
pid_mode | "host" | "PidMode":"host"
pids_limit | 9 | "PidsLimit":9
privileged | true | "Privileged":true
readonly_rootfs | true | "ReadonlyRootfs":true
runtime | "nvidia" | "Runtime":"nvidia"
security_opt | ["no-new-privileges"] | "SecurityOpt":["no-new-privileges"]
shm_size | 4096 | "ShmSize":4096
storage_opt | {"size": "1G"} | "StorageOpt":{"size":"1G"}
sysctl | {"kernel.msgmax": "9"} | "Sysctls":{"kernel.msgmax":"9"}
tty | true | "Tty":true
ulimit | {"nofile": "8:9"} | "Name":"nofile","Soft":8,"Hard":9
userns_mode | "host" | "UsernsMode":"host"
uts_mode | "host" | "UTSMode":"host"
volume_driver | "nfs" | "VolumeDriver":"nfs"
volumes | ["/a:/b:ro"] | "/a:/b:ro"
work_dir | "/srv" | "WorkingDir":"/srv""#;

/// For the block `mount` and for its older name.
const MOUNT: &str = r#"
mount.target | "/t" | "Target":"/t"
mount.type | "tmpfs" | "Type":"tmpfs" | {"mount": {"target": "/t"}}
mount.source | "s" | "Source":"s" | {"mount": {"target": "/t"}}
mount.readonly | true | "ReadOnly":true | {"mount": {"target": "/t"}}
mount.bind_options.propagation | "rslave" | "Propagation":"rslave" | {"mount": {"target": "/t", "type": "bind"}}
mount.volume_options.no_copy | true | "NoCopy":true | {"mount": {"target": "/t"}}
mount.volume_options.labels | {"a": "b"} | "Labels":{"a":"b"} | {"mount": {"target": "/t"}}
mount.volume_options.driver_config.name | "nfs" | "Name":"nfs" | {"mount": {"target": "/t"}}
mount.volume_options.driver_config.options | {"o": "bind"} | "Options":{"o":"bind"} | {"mount": {"target": "/t"}}
mount.tmpfs_options.size | 9 | "SizeBytes":9 | {"mount": {"target": "/t", "type": "tmpfs"}}
mount.tmpfs_options.mode | 448 | "Mode":448 | {"mount": {"target": "/t", "type": "tmpfs"}}
mount.tmpfs_options.size | 9 | "tmpfs_options" has no effect | {"mount": {"target": "/t"}}"#;

const WARNED: &str = r#"
isolation | "hyperv" | "isolation" has no effect
cpu_cfs_period | 2000 | "cpu_cfs_period" has no effect
memory_hard_limit | 1 | "memory_hard_limit" has no effect
cap_drop | ["kill"] | "cap_drop" has no effect | {"privileged": true}
force_pull | true | "force_pull" has no effect | {"load": "a.tar"}
ipv4_address | "192.0.2.2" | "ipv4_address" has no effect
ipv6_address | "fd00::2" | "ipv6_address" has no effect
network_aliases | ["db"] | "network_aliases" has no effect"#;

const IN_OWN_NETWORK: &str = r#"
dns_options | ["ndots:2"] | "DnsOptions":["ndots:2"]
dns_search_domains | ["corp"] | "DnsSearch":["corp"]
dns_servers | ["192.0.2.53"] | "Dns":["192.0.2.53"]
extra_hosts | ["db:192.0.2.7"] | "ExtraHosts":["db:192.0.2.7"]
hostname | "h" | "Hostname":"h"
ipv4_address | "192.0.2.2" | "IPv4Address":"192.0.2.2" | {"network_mode": "own"}
ipv6_address | "fd00::2" | "IPv6Address":"fd00::2" | {"network_mode": "own"}
mac_address | "02:00:00:00:00:01" | "default":{"MacAddress":"02:00:00:00:00:01"}
network_aliases | ["db"] | "Aliases":["db"] | {"network_mode": "own"}
port_map | {"http": 80} | "80/tcp":[{
port_map | {"http": 80} | "NOMAD_PORT_http=80"
ports | ["http"] | "20001/tcp":[{"#;

const IN_NETWORK_OF_GROUP: &str = r#"
advertise_ipv6_address | true | "advertise_ipv6_address" has no effect
dns_options | ["ndots:7"] | options ndots:7
dns_search_domains | ["own.test"] | search own.test
dns_servers | ["192.0.2.53"] | nameserver 192.0.2.53
extra_hosts | ["db:192.0.2.7"] | 192.0.2.7 db
hostname | "other" | "hostname" has no effect
hostname | "h" | "Hostname":"h" | {"network_mode": "own"}
mac_address | "02:00:00:00:00:01" | "mac_address" has no effect
port_map | {"http": 80} | "port_map" has no effect
ports | ["http"] | "ports" has no effect | {"network_mode": "own"}"#;

/// The request to the engine, the files, the warnings, and what the driver acts on itself.
fn description(task: &TaskConfig) -> Result<String, ContainerError> {
    let settings = Settings { allow_privileged: true, volumes: true, ..Settings::default() };
    let options = driver_options::docker::read(&task.config)?;
    let request = serde_json::to_string(&describe(task, &options, &settings, &options.image, 1000)?).unwrap();
    let (files, warnings) = (names::files(task, &options, "")?, without_effect::warnings(task, &options)?);
    let own = format!("advertise_ipv6 {} name_attempts {}", options.advertise_ipv6, options.name_attempts);
    Ok(format!("{request} {files:?} {} {:?} {own}", warnings.join(" "), options.pull))
}

#[test]
fn every_option_of_docker_is_in_force_or_warned_about() {
    let older = MOUNT.replace("mount", "mounts");
    let shared = TaskNetwork::Shared(SharedNetwork { hostname: "group".into(), ..SharedNetwork::default() });
    for (network, table) in [(TaskNetwork::Host, IN_OWN_NETWORK), (shared, IN_NETWORK_OF_GROUP)] {
        let cases: Vec<Case> = [IN_FORCE, MOUNT, &older, WARNED, table].into_iter().flat_map(cases).collect();
        walk("docker", &json!({"image": "box:1"}), &cases, |task| {
            let task = TaskConfig { network: network.clone(), ..task.clone() };
            description(&task).unwrap_or_else(|error| error.to_string())
        });
    }
}
