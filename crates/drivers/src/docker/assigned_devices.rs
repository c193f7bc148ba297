//! Gives a container the devices that the scheduler has assigned to its task.
//!
//! The driver applies device files, mounts and groups itself, which works with every engine. Hooks cannot pass through
//! the engine's API, so a device that has one is left to the engine or to NVIDIA's runtime.

use std::path::Path;

use bollard::models::{DeviceMapping, DeviceRequest, HostConfig, SystemInfo};

use super::create_request::{ContainerError, refused};
use super::mounts;
use super::plugin_config::Settings;
use crate::{DeviceEdits, RuntimeEdit};

/// Adds the devices to a request. `engine` is needed only if there are edits for a runtime.
pub(super) fn add(
    host: &mut HostConfig,
    edits: &DeviceEdits,
    engine: &SystemInfo,
    settings: &Settings,
) -> Result<(), ContainerError> {
    let Some(needed) = edits.for_runtime.first() else { return apply(host, edits) };
    let is_read =
        |dir: &Path| engine.cdi_spec_dirs.iter().flatten().any(|spec_dir| is_same(Path::new(spec_dir), dir));
    if !edits.for_runtime.contains(&RuntimeEdit::NoFile) && edits.spec_dirs.iter().all(|dir| is_read(dir)) {
        let (driver, device_ids) = (Some("cdi".to_owned()), Some(edits.names.clone()));
        host.device_requests = Some(vec![DeviceRequest { driver, device_ids, ..DeviceRequest::default() }]);
        return Ok(());
    }
    let runtime = &settings.nvidia_runtime;
    if !edits.only_nvidia {
        return refused(format!(
            "the task's devices need {needed}, and the engine does not read their CDI files; \
             Docker does from version 25 on, with the feature cdi"
        ));
    }
    if !engine.runtimes.as_ref().is_some_and(|all| all.contains_key(runtime)) {
        return refused(format!(
            "the task's devices need the runtime {runtime:?}, or a CDI file that the engine reads; it has neither"
        ));
    }
    match host.runtime.replace(runtime.clone()) {
        Some(asked) if asked != *runtime => refused(format!(
            "the task's devices need the runtime {runtime:?}, but the job asks for {asked:?}"
        )),
        _ => Ok(()),
    }
}

/// `/var/run` is a link to `/run`, and both spellings are in use.
fn is_same(one: &Path, other: &Path) -> bool {
    let plain =
        |dir: &Path| dir.strip_prefix("/var/run").map_or(dir.into(), |rest| Path::new("/run").join(rest));
    plain(one) == plain(other)
}

/// The files are the operator's, so the rules for a job's own `devices` and `volumes` do not apply.
fn apply(host: &mut HostConfig, edits: &DeviceEdits) -> Result<(), ContainerError> {
    for node in &edits.nodes {
        host.devices.get_or_insert_default().push(DeviceMapping {
            path_on_host: Some(node.source.display().to_string()),
            path_in_container: Some(node.target.display().to_string()),
            cgroup_permissions: Some(node.permissions.clone()),
        });
    }
    for mount in &edits.mounts {
        host.mounts.get_or_insert_default().push(mounts::of_machine(mount)?);
    }
    for gid in &edits.gids {
        host.group_add.get_or_insert_default().push(gid.to_string());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn card() -> DeviceEdits {
        DeviceEdits {
            gids: vec![44],
            names: vec!["nvidia.com/gpu=0".to_owned()],
            spec_dirs: vec!["/var/run/cdi".into()],
            for_runtime: vec![RuntimeEdit::Hook("/usr/bin/nvidia-cdi-hook".into())],
            only_nvidia: true,
            ..DeviceEdits::default()
        }
    }

    fn request(edits: &DeviceEdits, engine: Value, runtime: Option<&str>) -> Result<Value, String> {
        let mut host = HostConfig { runtime: runtime.map(str::to_owned), ..HostConfig::default() };
        let engine = serde_json::from_value(engine).unwrap();
        add(&mut host, edits, &engine, &Settings::default()).map_err(|error| error.to_string())?;
        Ok(serde_json::to_value(host).unwrap())
    }

    #[test]
    fn hooks_are_left_to_the_engine_or_else_to_nvidias_runtime() {
        let both = json!({"CDISpecDirs": ["/etc/cdi", "/run/cdi"], "Runtimes": {"nvidia": {}}});
        let by_name = json!({"DeviceRequests": [{"Driver": "cdi", "DeviceIDs": ["nvidia.com/gpu=0"]}]});
        assert_eq!(request(&card(), both.clone(), None), Ok(by_name));
        let older = json!({"Runtimes": {"nvidia": {}}});
        assert_eq!(request(&card(), older.clone(), None), Ok(json!({"Runtime": "nvidia"})));
        let without_file = DeviceEdits { for_runtime: vec![RuntimeEdit::NoFile], ..card() };
        assert_eq!(request(&without_file, both, None), Ok(json!({"Runtime": "nvidia"})));

        assert!(request(&card(), older.clone(), Some("runc")).unwrap_err().contains("asks for \"runc\""));
        assert!(request(&card(), json!({}), None).unwrap_err().contains("need the runtime \"nvidia\""));
        let other = DeviceEdits { only_nvidia: false, ..card() };
        assert!(request(&other, older, None).unwrap_err().contains("the hook /usr/bin/nvidia-cdi-hook"));
    }
}
