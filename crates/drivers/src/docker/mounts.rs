//! A container's mounts: the task directories, group volumes and the job's own mounts.

use std::path::{Path, PathBuf};

use bollard::models::{
    HostConfig, Mount, MountBindOptions, MountTmpfsOptions, MountType, MountVolumeOptions,
    MountVolumeOptionsDriverConfig,
};
use driver_options::docker::values::{self, Volume};
use driver_options::docker::{MountBlock, Options};
use workdir::flatten;

use super::create_request::{ContainerError, refused, some};
use super::plugin_config::Settings;
use crate::TaskConfig;

/// Directories as `source:target[:options]`.
pub(super) fn binds(
    task: &TaskConfig,
    options: &Options,
    settings: &Settings,
) -> Result<Vec<String>, ContainerError> {
    let own = [(&task.dirs.shared, "/alloc"), (&task.dirs.local, "/local"), (&task.dirs.secrets, "/secrets")];
    let mut binds = own.map(|(source, target)| format!("{}:{target}", source.display())).to_vec();
    let named = !options.reader.text("volume_driver")?.is_empty();
    for Volume { source, target, mode } in &options.volumes()? {
        let source =
            if named { allowed_name(source, settings)? } else { path_on_machine(task, source, settings)? };
        let bind = format!("{source}:{target}");
        binds.push(if mode.is_empty() { bind } else { format!("{bind}:{mode}") });
    }
    Ok(binds)
}

/// Adds a file that the agent has written, unless the job mounts something of its own there.
pub(super) fn add_file(host: &mut HostConfig, file: &crate::Mount) {
    if !has_target(host, &file.target) {
        // The file is writable, as the engine's own is.
        host.binds.get_or_insert_default().push(format!("{}:{}", file.source.display(), file.target));
    }
}

/// Adds the machine's `/dev`, in which the disks of a CSI plugin appear, unless the job mounts its own.
pub(super) fn add_dev(host: &mut HostConfig) {
    if !has_target(host, "/dev") {
        host.binds.get_or_insert_default().push("/dev:/dev".to_owned());
    }
}

fn has_target(host: &HostConfig, wanted: &str) -> bool {
    super::image_volumes::targets(host).iter().any(|(target, _)| target == Path::new(wanted))
}

fn allowed_name(name: &str, settings: &Settings) -> Result<String, ContainerError> {
    match settings.volumes {
        true => Ok(name.to_owned()),
        false => refused(format!("volumes are not enabled; cannot use volume driver for {name:?}")),
    }
}

/// Resolves a path relative to the task directory. Paths outside the allocation directory need the operator's
/// permission. `pinned_mounts.rs` deals with links.
fn path_on_machine(task: &TaskConfig, path: &str, settings: &Settings) -> Result<String, ContainerError> {
    let full = flatten(&task.dirs.task.join(path));
    let allocation = task.dirs.alloc.path();
    if !settings.volumes && !full.starts_with(allocation) {
        return refused(format!("volumes are not enabled; cannot mount host paths: {path:?}"));
    }
    Ok(full.display().to_string())
}

/// Volumes of the group, and `mount` blocks.
pub(super) fn mounts(
    task: &TaskConfig,
    options: &Options,
    settings: &Settings,
) -> Result<Vec<Mount>, ContainerError> {
    let volumes = task.mounts.iter().map(of_machine);
    volumes.chain(options.mounts.iter().map(|block| block_mount(task, block, settings))).collect()
}

/// A path of the machine that the agent has chosen.
pub(super) fn of_machine(mount: &crate::Mount) -> Result<Mount, ContainerError> {
    // Every `volume_mount` that names no mode has this one, which also covers the mounts below the volume.
    let propagation = if mount.propagation == "private" { "" } else { &mount.propagation };
    Ok(Mount {
        typ: Some(MountType::BIND),
        source: Some(mount.source.display().to_string()),
        target: Some(in_container(&mount.target).display().to_string()),
        read_only: Some(mount.read_only),
        bind_options: Some(bind_options(propagation)?),
        ..Mount::default()
    })
}

/// A target as an absolute path without `.` and `..`.
pub(super) fn in_container(target: &str) -> PathBuf {
    flatten(&Path::new("/").join(target))
}

fn bind_options(propagation: &str) -> Result<MountBindOptions, ContainerError> {
    // Without a mode the engine chooses, because it needs another one for paths in its own data directory.
    let mode = some(values::propagation(propagation).map_err(ContainerError::Refused)?);
    let propagation = mode.map(str::parse).transpose().map_err(ContainerError::Refused)?;
    Ok(MountBindOptions { propagation, ..MountBindOptions::default() })
}

fn block_mount(task: &TaskConfig, block: &MountBlock, settings: &Settings) -> Result<Mount, ContainerError> {
    let mut mount =
        Mount { target: Some(block.target.clone()), read_only: Some(block.read_only), ..Mount::default() };
    match block.kind.as_str() {
        "bind" => {
            mount.typ = Some(MountType::BIND);
            mount.source = Some(path_on_machine(task, &block.source, settings)?);
            mount.bind_options = Some(bind_options(&block.propagation)?);
        }
        "tmpfs" => {
            mount.typ = Some(MountType::TMPFS);
            mount.tmpfs_options = Some(MountTmpfsOptions {
                size_bytes: Some(block.tmpfs_bytes).filter(|bytes| *bytes > 0),
                mode: Some(block.tmpfs_mode).filter(|mode| *mode > 0),
                ..MountTmpfsOptions::default()
            });
        }
        _ => {
            mount.typ = Some(MountType::VOLUME);
            mount.source = Some(allowed_name(&block.source, settings)?);
            // Options without a name are for the engine's default driver.
            let wanted = !block.driver.is_empty() || !block.driver_options.is_empty();
            let driver = wanted.then(|| MountVolumeOptionsDriverConfig {
                name: Some(block.driver.clone()),
                options: Some(block.driver_options.clone().into_iter().collect()),
            });
            mount.volume_options = Some(MountVolumeOptions {
                no_copy: Some(block.no_copy),
                labels: Some(block.labels.clone().into_iter().collect()),
                driver_config: driver,
                ..MountVolumeOptions::default()
            });
        }
    }
    Ok(mount)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tmpfs_of_the_job_is_not_mounted_over() {
        let tmpfs = Some([("/dev/".to_owned(), String::new())].into());
        let (mut own, mut plain) = (HostConfig { tmpfs, ..HostConfig::default() }, HostConfig::default());
        add_dev(&mut own);
        add_dev(&mut plain);
        assert_eq!((own.binds, plain.binds), (None, Some(vec!["/dev:/dev".to_owned()])));
    }

    #[test]
    fn paths_stay_inside_unless_the_operator_allows_more() {
        let dirs = workdir::AllocDir::at("/data/allocs/1".into()).task("t");
        let task = TaskConfig { dirs, ..TaskConfig::default() };
        let (strict, open) = (Settings::default(), Settings { volumes: true, ..Settings::default() });
        let path = |path: &str, settings| path_on_machine(&task, path, settings).ok();
        assert_eq!(path("local/data", &strict).as_deref(), Some("/data/allocs/1/t/local/data"));
        assert_eq!(path("../alloc/data", &strict).as_deref(), Some("/data/allocs/1/alloc/data"));
        assert_eq!(path("../../2", &strict), None);
        assert_eq!(path("/etc", &strict), None);
        assert_eq!(path("/etc", &open).as_deref(), Some("/etc"));
    }
}
