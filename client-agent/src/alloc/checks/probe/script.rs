//! Script checks: runs a command inside a task, like `alloc exec`, and uses its exit code.

use std::sync::Arc;

use drivers::exec_process::finish;
use drivers::{Drivers, ExecCommand};
use model::AllocId;

use super::super::status::Status;
use super::{OUTPUT_BYTES, ProbeResult};
use crate::alloc::registry::AllocRegistry;
use crate::peers::services::CheckSpec;
use crate::task::config::{ConfigInputs, task_config};
use crate::task::interpolate::Budget;
use crate::task::scope::Scope;

/// Everything needed to run a command in one allocation's tasks.
pub(crate) struct ScriptTargets {
    pub(crate) alloc: AllocId,
    pub(crate) registry: Arc<AllocRegistry>,
    pub(crate) drivers: Drivers,
    pub(crate) inputs: Arc<ConfigInputs>,
}

/// Exit code 0 passes, 1 is a warning, and any other fails.
pub(super) async fn ask(spec: &CheckSpec, tasks: &ScriptTargets) -> Result<ProbeResult, String> {
    let listing = tasks.registry.get(tasks.alloc).ok_or("the allocation is gone")?;
    let site = listing.site(&spec.task);
    let driver = tasks.drivers.get(&site.task.driver);
    let driver = driver.ok_or_else(|| format!("there is no task {:?} to run the command in", spec.task))?;
    let task = task_config(&tasks.inputs, &site, driver.abilities());
    let scope = Scope::whole(&tasks.inputs, &site, driver.abilities().root, &Budget::default());
    let command = scope.command(&tasks.inputs.node, &spec.check.command, &spec.check.args)?;
    let process = driver.exec(task, ExecCommand { command, streams: drivers::Streams::Pipes }).await;
    let (code, output) = finish(process.map_err(|error| error.to_string())?, OUTPUT_BYTES).await;
    let status = match code {
        0 => Status::Success,
        1 => Status::Warning,
        _ => Status::Failure,
    };
    Ok(ProbeResult { status, status_code: 0, output: String::from_utf8_lossy(&output).into_owned() })
}
