//! The `exec` driver: runs an unprivileged command with its own root directory, namespaces and cgroups.

mod chroot;
pub mod plugin_config;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use driver_options::ConfigError;
use driver_options::capabilities::DEFAULT_CAPABILITIES;
use driver_options::exec::{Isolation, NAME, read};
use futures::FutureExt;
use futures::future::BoxFuture;
use model::node::DriverInfo;
use serde_json::Value;
use supervisor::wire::{Launch, OwnRoot, RootSpec};

use super::supervised::{Plan, Program};
use super::{Abilities, Root, StartFailure, TaskConfig, healthy_info};
use plugin_config::Settings;

/// Holds overlay work directories, in the task's control directory.
const SCRATCH: &str = "root";

/// Runs commands in isolation.
pub struct Exec(pub Arc<Settings>);

/// Builds the launch specification, except for the command, which the caller sets.
pub(super) fn launch(
    isolation: &Isolation,
    task: &TaskConfig,
    settings: &Settings,
) -> Result<Launch, StartFailure> {
    let granted = isolation.capabilities.granted(DEFAULT_CAPABILITIES, &settings.allow_caps);
    let bidirectional = task.mounts.iter().find(|mount| mount.propagation == "bidirectional");
    if let Some(mount) = bidirectional.filter(|_| !task.is_csi_plugin) {
        let why = format!("volume at {}: bidirectional propagation is not supported", mount.target);
        return Err(StartFailure::fatal(why));
    }
    // In the machine's process namespace, a task reaches the files of other tasks through `/proc`.
    let is_own = |option: &str, asked: Option<bool>, by_default: bool| match asked {
        Some(false) if by_default && !settings.allow_host_namespaces => Err(StartFailure::fatal(format!(
            "{option} = \"host\" needs allow_host_namespaces = true in the node's plugin block of this driver"
        ))),
        asked => Ok(asked.unwrap_or(by_default)),
    };
    if let Some(needed) = task.devices.for_runtime.iter().find(|edit| !edit.is_for_images_only()) {
        return Err(StartFailure::fatal(format!("outside of a container, the task's devices lack {needed}")));
    }
    let root = OwnRoot {
        task_dir: task.dirs.task.clone(),
        shared: task.dirs.shared.clone(),
        scratch: task.dirs.control.join(SCRATCH),
        fill: settings.fill.clone(),
        hidden: settings.hidden.clone(),
        mounts: task.devices.mounts.iter().chain(&task.mounts).cloned().collect(),
        devices: task.devices.nodes.clone(),
        own_pids: is_own("pid_mode", isolation.own_pids, settings.own_pids)?,
        own_ipc: is_own("ipc_mode", isolation.own_ipc, settings.own_ipc)?,
        capabilities: plugin_config::bits(&granted.map_err(StartFailure::fatal)?),
    };
    Ok(Launch {
        env: task.env.clone(),
        work_dir: PathBuf::from("/").join(&isolation.work_dir),
        user: task.user.clone(),
        gids: task.devices.gids.clone(),
        root: RootSpec::Own(Box::new(root)),
        ..Launch::default()
    })
}

/// Says whether tasks can be isolated on this machine.
pub(super) fn info(name: &str, now_ns: i64) -> DriverInfo {
    let detected = nix::unistd::geteuid().is_root();
    let why = match detected {
        false => "Driver must run as root",
        true if chroot::holds_the_agent() => {
            "The agent runs in a chroot, where it cannot isolate tasks; run it on the machine or in a container"
        }
        true => return healthy_info(name, now_ns),
    };
    DriverInfo {
        detected,
        health_description: why.to_owned(),
        update_time_ns: now_ns,
        ..DriverInfo::default()
    }
}

impl Program for Exec {
    fn name(&self) -> &'static str {
        NAME
    }

    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        async move { info(NAME, now_ns) }.boxed()
    }

    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Own, mounts: driver_options::mounts_volumes(NAME) }
    }

    fn admit(&self, user: &str) -> Result<(), String> {
        self.0.admit(user)
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        read(config).map(drop)
    }

    fn plan(&self, task: &TaskConfig) -> Result<Plan, StartFailure> {
        let program = read(&task.config).map_err(|error| StartFailure::fatal(error.to_string()))?;
        let surroundings = launch(&program.isolation, task, &self.0)?;
        let launch = Launch { command: program.command, args: program.args, ..surroundings };
        Ok(Plan { launch, ..Plan::default() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn plan(config: Value) -> Result<OwnRoot, String> {
        let task = TaskConfig { config: serde_json::from_value(config).unwrap(), ..TaskConfig::default() };
        let plan = Exec(Arc::default()).plan(&task).map_err(|failure| failure.message)?;
        match plan.launch.root {
            RootSpec::Own(root) => Ok(*root),
            other => Err(format!("{other:?}")),
        }
    }

    #[test]
    fn capabilities_and_modes() {
        let usual = plan(json!({"command": "x"})).unwrap();
        assert_eq!(usual.capabilities, 0xa804_05fb);
        assert!(usual.own_pids && usual.own_ipc);
        let few = json!({"command": "x", "cap_drop": ["all"], "cap_add": ["CAP_CHOWN", "net_bind_service"]});
        assert_eq!(plan(few).unwrap().capabilities, 0x401);
        let refused = plan(json!({"command": "x", "cap_add": ["net_raw"]})).unwrap_err();
        assert_eq!(refused, "driver does not allow the following capabilities: net_raw");
        let refused = plan(json!({"command": "x", "pid_mode": "hostx"})).unwrap_err();
        assert_eq!(refused, "exec: option \"pid_mode\": must be \"private\" or \"host\", got \"hostx\"");
    }
}
