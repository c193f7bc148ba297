//! The `podman` driver: the `docker` driver's code, against the API with which Podman imitates Docker.
//!
//! Jobs and agents have the keys of Nomad's plugin nomad-driver-podman. `driver_options` and `plugin_config` translate them to Docker's,
//! and this file changes the request where Podman can do more or needs something else.

pub(super) mod machine;
#[cfg(test)]
mod option_walk;
mod plugin_config;

use std::collections::BTreeMap;

use bollard::models::{ContainerCreateBody, DeviceRequest, SystemInfo};
use driver_options::docker::Options;
use driver_options::podman::{Extras, NAME};
use sorting::Inserted;

use super::create_request::{ContainerError, refused, some};
use super::description::Description;
use super::names;
use super::plugin_config::Settings;
use crate::TaskConfig;

/// Podman reads CDI files, but does not say where. These are its defaults.
const SPEC_DIRS: [&str; 2] = ["/etc/cdi", "/var/run/cdi"];

/// Turns the request for a Docker engine into that for Podman.
pub(super) fn adjust(
    body: &mut ContainerCreateBody,
    task: &TaskConfig,
    options: &Options,
    settings: &Settings,
) -> Result<(), ContainerError> {
    let Some(extras) = &options.podman else { return Ok(()) };
    admit(extras, options, settings)?;
    let host = body.host_config.get_or_insert_default();
    body.hostname = some(extras.hostname.clone());
    if let Some(network) = names::shared(task, &options.reader) {
        // Podman joins a namespace by its path, whether a container of Docker's or a file holds it.
        let Some(path) = some(network.namespace.clone()) else {
            return refused("the agent cannot see the group's network namespace, so Podman cannot join it");
        };
        host.network_mode = Some(format!("ns:{}", path.display()));
        body.hostname = body.hostname.take().or_else(|| some(network.hostname.clone()));
    }
    host.tmpfs = some(extras.tmpfs.clone().into_iter().collect());
    host.memory_reservation = extras.memory_reservation.or(host.memory_reservation);
    host.memory_swap = extras.memory_swap.or(host.memory_swap);
    // The usual swappiness of 0 would keep a task from the swap that it asks for.
    host.memory_swappiness =
        extras.memory_swappiness.or(host.memory_swappiness.filter(|_| extras.memory_swap.is_none()));
    if settings.allow_caps.iter().any(|name| name == "all") && host.privileged != Some(true) {
        // Podman's own defaults apply, which are fewer than Docker's.
        (host.cap_add, host.cap_drop) =
            (some(options.reader.texts("cap_add")?), some(options.reader.texts("cap_drop")?));
    }
    if !extras.cdi_devices.is_empty() {
        let (driver, device_ids) = (Some("cdi".to_owned()), Some(extras.cdi_devices.clone()));
        host.device_requests.get_or_insert_default().push(DeviceRequest {
            driver,
            device_ids,
            ..DeviceRequest::default()
        });
    }
    Ok(())
}

/// Refuses what only Podman offers and the operator does not allow.
fn admit(extras: &Extras, options: &Options, settings: &Settings) -> Result<(), ContainerError> {
    let socket = &extras.socket;
    if !matches!(socket.as_str(), "" | "default") && *socket != settings.socket_name {
        return refused(format!("this node does not use the socket {socket:?}"));
    }
    let names_overlay_dirs =
        |volume: &&String| volume.splitn(3, ':').nth(2).is_some_and(|mode| mode.contains("dir="));
    if let Some(volume) =
        options.reader.texts("volumes")?.iter().find(names_overlay_dirs).filter(|_| !settings.volumes)
    {
        return refused(format!("volumes are not enabled; cannot use the overlay directories of {volume:?}"));
    }
    let modes = ["network_mode", "userns_mode", "ipc_mode"]
        .map(|option| options.reader.text(option).unwrap_or_default());
    match modes.iter().find(|mode| mode.starts_with("ns:")).or(extras.cdi_devices.first()) {
        Some(asked) if !settings.allow_privileged => {
            refused(format!("{asked:?} needs allow_privileged = true in the node's plugin \"docker\" block"))
        }
        _ => Ok(()),
    }
}

/// Refuses a release that would start the container without its CDI devices, and say nothing.
pub(super) fn check_takes_cdi_names(version: &str) -> Result<(), ContainerError> {
    let numbers: Vec<u32> = version.split('.').take(2).filter_map(|number| number.parse().ok()).collect();
    if numbers < vec![5, 4] {
        return refused(format!("the task's CDI devices need Podman 5.4 or later, and this is {version}"));
    }
    Ok(())
}

/// Stands for the engine's description of itself where devices are concerned.
pub(super) fn description() -> SystemInfo {
    SystemInfo { cdi_spec_dirs: Some(SPEC_DIRS.map(str::to_owned).into()), ..SystemInfo::default() }
}

/// The attributes that Nomad's plugin gives a node.
pub(super) fn attributes(engine: &Description) -> BTreeMap<String, String> {
    let cgroups = engine.info.cgroup_version.map(|version| format!("v{version}")).unwrap_or_default();
    let own = [
        ("", "true".to_owned()),
        (".version", engine.version.clone()),
        (".rootless", engine.has_security_option("rootless").to_string()),
        (".cgroupVersion", cgroups),
    ];
    own.into_iter().map(|(key, value)| (format!("driver.{NAME}{key}"), value)).inserted()
}

/// Puts Podman's names into a message of the shared code.
pub(super) fn reword(message: &str) -> String {
    let plugin = format!("plugin {:?}", plugin_config::PLUGIN_NAMES[0]);
    let pairs = [
        ("Docker engine", "Podman service"),
        ("Docker container", "Podman container"),
        ("Docker privileged", "Podman privileged"),
        ("add it to the engine's `insecure-registries`", "mark it as insecure in Podman's registries.conf"),
        ("`docker system df`", "`podman system df`"),
    ];
    pairs.iter().fold(message.replace("plugin \"docker\"", &plugin), |text, (docker, podman)| {
        text.replace(docker, podman)
    })
}
