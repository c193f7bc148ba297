//! Makes the text of `agent.hcl` from the templates beside this file, in which `@word@` stands for a value.

use super::error::SetupError;
use super::flags::{MachineFlags, dir_or};
use super::network::Addresses;
use config::Config;
use enrollment::MachineDir;
use model::machine::MachineRole;
use serde_json::{Value, json};
use std::path::PathBuf;

const DNS_PORT: u16 = 8600;

/// What a machine is in its cluster. A part that is `None` is not known yet.
pub(super) struct Place {
    pub(super) role: MachineRole,
    pub(super) name: Option<String>,
    pub(super) region: Option<String>,
    pub(super) node_pool: Option<String>,
    /// The `host:port` that the machine joins.
    pub(super) server: Option<String>,
}

/// Refuses a value that would not mean the same in `agent.hcl`, in a terminal and in a task's environment.
pub(super) fn check(flags: &MachineFlags, place: &Place) -> Result<(), SetupError> {
    let [config_dir, data_dir, backup_dir] = [&flags.config_dir, &flags.data_dir, &flags.backup_dir]
        .map(|flag| Some(dir_or(flag.as_deref(), "/").to_string_lossy().into_owned()));
    let given = [
        ("-name", flags.name.as_slice()),
        ("-datacenter", flags.datacenter.as_slice()),
        ("-additional-name", flags.additional_name.as_slice()),
        ("-region", place.region.as_slice()),
        ("-config-dir", config_dir.as_slice()),
        ("-data-dir", data_dir.as_slice()),
        ("-backup-dir", backup_dir.as_slice()),
        ("the server's address", place.server.as_slice()),
    ];
    for (flag, values) in given {
        if values.iter().any(|value| value.contains(char::is_control)) {
            return Err(SetupError::ControlCharacter(flag));
        }
        if values.iter().any(|value| value.contains("${")) {
            return Err(SetupError::Variable(flag));
        }
    }
    Ok(())
}

pub(super) fn of(flags: &MachineFlags, place: &Place, addresses: Addresses) -> String {
    let template = [
        include_str!("text/common.hcl"),
        if place.role.is_server() { include_str!("text/server.hcl") } else { "" },
        if place.role.is_node() { include_str!("text/node.hcl") } else { "" },
    ];
    let values = values(flags, place, addresses);
    let part = |(at, part): (usize, &str)| match at % 2 {
        0 => part.to_owned(),
        _ => values.get(part).expect("each word of the templates has a value").to_string(),
    };
    template.concat().split('@').enumerate().map(part).collect()
}

/// HCL writes texts, numbers and lists as JSON does.
fn values(flags: &MachineFlags, place: &Place, addresses: Addresses) -> Value {
    let Addresses { agent, public, .. } = addresses;
    let usual = Config::default();
    let data_dir: PathBuf = dir_or(flags.data_dir.as_deref(), "/var/lib/drover");
    let cores = std::thread::available_parallelism().map_or(1, |cores| cores.get() as u64);
    let (reserved_mhz, reserved_mb) = reserved(place.role, cores, runtime::machine::own_memory() >> 20);
    let (http, rpc) =
        (flags.http_port.unwrap_or(usual.ports.http), flags.rpc_port.unwrap_or(usual.ports.rpc));
    let serf = flags.serf_port.unwrap_or(usual.ports.serf);
    json!({
        "name": place.name.as_ref().or(flags.name.as_ref()).unwrap_or(&usual.node_name()),
        "region": place.region.as_ref().unwrap_or(&usual.region),
        "datacenter": flags.datacenter.as_ref().unwrap_or(&usual.datacenter),
        "data_dir": data_dir.to_string_lossy(),
        "address": agent,
        "follow_addresses": addresses.followed(flags.advertise, &runtime::network::device_addresses()),
        "http_addresses": if agent.is_loopback() { agent.to_string() } else { format!("{agent} 127.0.0.1") },
        "http_port": http,
        "rpc_port": rpc,
        "serf_port": serf,
        "agent_ports": format!("{http},{rpc},{serf}"),
        "dns_port": if place.role.is_node() { flags.dns_port.unwrap_or(DNS_PORT) } else { 0 },
        "additional_names": flags.additional_name,
        "servers": place.server.as_slice(),
        "backup_key_file": MachineDir::of(&data_dir).backup_key_file().to_string_lossy(),
        "backup_dir": dir_or(flags.backup_dir.as_deref(), "/var/backups/drover").to_string_lossy(),
        "node_pool": place.node_pool.as_ref().unwrap_or(&usual.client.node_pool),
        "task_address": addresses.task_interface(),
        "public_range": format!("{public}/{}", if public.is_ipv4() { 32 } else { 128 }),
        "reserved_mhz": reserved_mhz,
        "reserved_mb": reserved_mb,
    })
}

/// The MHz and MB that a node does not offer. They are a share, because a fixed amount would leave a small board no room.
fn reserved(role: MachineRole, cores: u64, memory_mb: u64) -> (u64, u64) {
    let parts = if role.is_server() { 2 } else { 1 };
    (parts * (cores * 125).min(500), parts * (memory_mb / 8).min(512))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reserve_leaves_a_small_machine_room_for_a_task() {
        assert_eq!(reserved(MachineRole::Both, 1, 480), (250, 120));
        assert_eq!(reserved(MachineRole::Both, 64, 256_000), (1000, 1024));
        assert_eq!(reserved(MachineRole::Node, 2, 2048), (250, 256));
    }
}
