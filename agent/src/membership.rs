//! Completes the configuration of a machine that has founded or joined a cluster, from its grant.

use config::Config;
use enrollment::{Grant, MachineDir};

use super::error::AgentError;

/// `None` unless the cluster issues its own certificates.
pub(super) fn dir(config: &Config) -> Option<MachineDir> {
    config.tls.managed.then(|| MachineDir::of(&config.data_dir))
}

/// Adds the servers that the machine has last heard of. Returns its grant.
pub(super) fn complete(config: &mut Config) -> Result<Option<Grant>, AgentError> {
    let Some(dir) = dir(config) else { return Ok(None) };
    let grant = dir.grant()?.ok_or_else(|| AgentError::NotJoined(dir.path().to_owned()))?;
    let machine = &grant.machine;
    let role = format!("the role {}", machine.role);
    let differences = [
        ("server.enabled", config.server.enabled && !machine.role.is_server(), role.clone()),
        ("client.enabled", config.client.enabled && !machine.role.is_node(), role),
        ("region", config.region != grant.region, format!("the region {}", grant.region)),
        // The name is all that ties a server in raft to its machine.
        (
            "name",
            config.server.enabled && config.node_name() != machine.name,
            format!("the name {}", machine.name),
        ),
    ];
    if let Some((key, _, joined_with)) = differences.into_iter().find(|(_, differs, _)| *differs) {
        return Err(AgentError::NotAsJoined { key, joined_with });
    }
    if dir.founding()?.is_some() {
        config.server.bootstrap_expect = 1;
    } else if is_only_server(config, &grant) && !config.server_dir().join("raft").exists() {
        return Err(AgentError::StateIsLost(config.server_dir()));
    }
    for known in [&mut config.server.server_join.retry_join, &mut config.client.servers] {
        let new: Vec<_> = grant.servers.iter().filter(|server| !known.contains(server)).cloned().collect();
        known.extend(new);
    }
    Ok(Some(grant))
}

/// An error of the TLS settings would not say how to get a new key.
pub(super) fn check_key(config: &Config) -> Result<(), AgentError> {
    Ok(dir(config).map(|dir| dir.key()).transpose().map(drop)?)
}

/// True if this machine was its cluster's only server when it last ran.
pub fn is_only_server(config: &Config, grant: &Grant) -> bool {
    config.server.enabled && config.rpc_advertise(config.ports.rpc).is_ok_and(|own| grant.servers == [own])
}
