//! Names the options that a task sets where they can have no effect. The task runs, and gets an event for each. Pure.

use driver_options::ConfigError;
use driver_options::docker::Options;

use super::names;
use crate::{TaskConfig, TaskNetwork};

pub(super) fn warnings(task: &TaskConfig, options: &Options) -> Result<Vec<String>, ConfigError> {
    let reader = &options.reader;
    let mode = reader.text("network_mode")?;
    let (shared, joins) = (names::shared(task, reader), names::joins(task, reader));
    let no_interface = joins || matches!(mode.as_str(), "host" | "none");
    let other_name = joins && shared.map(|network| &network.hostname) != Some(&reader.text("hostname")?);
    let left_group = task.network != TaskNetwork::Host && shared.is_none();
    let granted_mb = task.resources.memory_mb.max(task.resources.memory_max_mb);
    let below_memory = reader.number("memory_hard_limit")? < granted_mb;
    let rules: [(&[&str], bool, &str); 11] = [
        (&["isolation"], true, "it is for Windows"),
        (&["hostname"], other_name, "the containers of one network share its host name"),
        (
            &["mac_address", "advertise_ipv6_address"],
            no_interface,
            "the container has no interface of its own",
        ),
        (
            &["ipv4_address", "ipv6_address", "network_aliases"],
            no_interface || mode.is_empty(),
            "it needs a network of the engine in network_mode",
        ),
        (&["ports"], left_group, "the group's network has the ports, and network_mode leaves that network"),
        (&["ports"], mode == "none" && !left_group, "the container has no network"),
        (
            &["port_map"],
            matches!(mode.as_str(), "host" | "none") || task.network != TaskNetwork::Host,
            "the container publishes no ports itself",
        ),
        (&["cpu_cfs_period"], !reader.flag("cpu_hard_limit")?, "it needs cpu_hard_limit = true"),
        (&["memory_hard_limit"], below_memory, "it is below the task's memory or memory_max"),
        (&["cap_drop"], reader.flag("privileged")?, "a privileged container has every capability"),
        (&["force_pull"], !options.pull.archive.is_empty(), "the image comes from the archive in load"),
    ];
    let mut found = options.podman.as_ref().map(|extras| extras.warnings.clone()).unwrap_or_default();
    for (keys, _, why) in rules.into_iter().filter(|(_, applies, _)| *applies) {
        found.extend(keys.iter().filter(|key| reader.is_set(key)).map(|key| warning(key, why)));
    }
    // A container that publishes its ports itself is refused for an unknown label.
    if shared.is_some() || (mode == "host" && !left_group) {
        for label in reader.texts("ports")? {
            found.extend(port_fault(task, &label, mode == "host").map(|why| warning("ports", &why)));
        }
    }
    for mount in &options.mounts {
        let why = format!("the mount at {} has the type {}", mount.target, mount.kind);
        found.extend(mount.unused.iter().map(|key| warning(key, &why)));
    }
    Ok(found)
}

fn port_fault(task: &TaskConfig, label: &str, on_machine: bool) -> Option<String> {
    let Some(port) = task.ports.iter().find(|port| port.label == label) else {
        return Some(format!("the network block has no port {label:?}"));
    };
    let mapped = port.to > 0 && port.to != i64::from(port.value);
    (on_machine && mapped)
        .then(|| format!("the machine's network does not map the port {label:?} to {}", port.to))
}

fn warning(option: &str, why: &str) -> String {
    format!("Option {option:?} has no effect: {why}")
}
