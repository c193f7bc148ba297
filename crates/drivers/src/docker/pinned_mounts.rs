//! Replaces the paths into an allocation or a CSI volume that a container mounts by paths that no task can redirect.
//!
//! The engine follows links with root's rights, and does so some time after the agent has looked at a path.

use std::io;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use bollard::models::MountBindOptionsPropagationEnum::{RSHARED, SHARED};
use bollard::models::{ContainerCreateBody, DeviceMapping, HostConfig, MountType};
use workdir::{Dir, PinOptions, Pins};

use super::create_request::{ContainerError, refused};
use super::plugin_config::Settings;
use crate::TaskConfig;

pub(super) fn pin(
    mut body: ContainerCreateBody,
    task: &TaskConfig,
    settings: &Settings,
    pins: &mut Pins<'_>,
) -> Result<ContainerCreateBody, ContainerError> {
    let Some(host) = &mut body.host_config else { return Ok(body) };
    let dirs = &task.dirs;
    let mut pin = |source: &str, options: PinOptions| {
        let path = Path::new(source);
        // No task can replace the shared directory. With volumes enabled, a job may name any path anyway.
        let free = path == dirs.shared || (settings.volumes && path != dirs.local && path != dirs.secrets);
        let Some(inner) = path.strip_prefix(dirs.alloc.path()).ok().filter(|_| !free) else {
            return Ok(source.to_owned());
        };
        match pins.add(inner, options) {
            Ok(pinned) => Ok(pinned.display().to_string()),
            Err(error) if error.kind() == io::ErrorKind::CrossesDevices => refused(format!(
                "volumes are not enabled; cannot mount host paths: {source:?} does not lead to the files of a task"
            )),
            Err(error) => refused(format!("cannot mount {source:?}: {error}")),
        }
    };
    for bind in host.binds.iter_mut().flatten() {
        if let Some((source, rest)) = bind.split_once(':') {
            let shared = rest.split([':', ',']).skip(1).any(|word| matches!(word, "shared" | "rshared"));
            // The engine creates a missing source of this form too.
            *bind = format!("{}:{rest}", pin(source, PinOptions { create: true, shared })?);
        }
    }
    for mount in host.mounts.iter_mut().flatten().filter(|mount| mount.typ == Some(MountType::BIND)) {
        let propagation = mount.bind_options.as_ref().and_then(|options| options.propagation);
        let options = PinOptions { create: false, shared: matches!(propagation, Some(SHARED | RSHARED)) };
        mount.source = mount.source.as_deref().map(|source| pin(source, options)).transpose()?;
    }
    for volume in task.mounts.iter().filter(|mount| mount.from_plugin) {
        let pinned = pin_volume(host, pins, volume);
        pinned.or_else(|error| refused(format!("cannot mount {}: {error}", volume.source.display())))?;
    }
    Ok(body)
}

/// Pins what a CSI plugin has published. A block device becomes one of the container's devices, because the engine
/// would not let the container open it through a mount.
fn pin_volume(host: &mut HostConfig, pins: &mut Pins<'_>, volume: &crate::Mount) -> io::Result<()> {
    let (mounts, source) = (host.mounts.get_or_insert_default(), volume.source.display().to_string());
    let Some(at) = mounts.iter().position(|mount| mount.source.as_ref() == Some(&source)) else {
        return Ok(());
    };
    let found = Dir::find_without_links(&volume.source)?;
    let options = PinOptions { create: false, shared: volume.propagation == "bidirectional" };
    let pinned = Some(pins.add_found(&found, &volume.source, options)?.display().to_string());
    if found.metadata().file_type().is_block_device() {
        host.devices.get_or_insert_default().push(DeviceMapping {
            path_on_host: pinned,
            path_in_container: mounts.remove(at).target,
            cgroup_permissions: Some(if volume.read_only { "r" } else { "rw" }.to_owned()),
        });
    } else {
        mounts[at].source = pinned;
    }
    Ok(())
}
