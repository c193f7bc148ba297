//! Runs `change_script` commands in a task.

use std::sync::Arc;
use std::time::Duration;

use drivers::exec_process::finish;
use drivers::{Driver, ExecCommand, TaskConfig};
use model::job::ChangeScript;

use super::event;
use super::follow::Change;
use crate::clock::now_ns;

const TIMEOUT_DEFAULT: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(crate) struct Scripts {
    pub(crate) driver: Arc<dyn Driver>,
    pub(crate) task: TaskConfig,
}

impl Scripts {
    /// Returns the script's exit code (-1 on timeout) or the reason why it did not start.
    pub(super) async fn run(self, script: ChangeScript) -> (ChangeScript, Result<i64, String>) {
        let command = std::iter::once(&script.command).chain(script.args.iter()).cloned().collect();
        let outcome = match self
            .driver
            .exec(self.task, ExecCommand { command, streams: drivers::Streams::Pipes })
            .await
        {
            Ok(process) => {
                let ended = tokio::time::timeout(timeout(&script), finish(process, 0)).await;
                Ok(ended.map_or(-1, |(code, _)| code))
            }
            Err(error) => {
                let why = error.to_string();
                let why = why.strip_prefix("failed to start command: ").unwrap_or(&why);
                // Nomad adds this prefix, because its drivers are gRPC plugins.
                Err(format!("rpc error: code = Unknown desc = {why}"))
            }
        };
        (script, outcome)
    }
}

pub(super) fn timeout(script: &ChangeScript) -> Duration {
    let asked = script.timeout.and_then(|timeout| u64::try_from(timeout.0).ok()).unwrap_or(0);
    if asked == 0 { TIMEOUT_DEFAULT } else { Duration::from_nanos(asked) }
}

/// The task actions that follow from a script's result.
pub(super) fn script_outcome(script: &ChangeScript, outcome: &Result<i64, String>) -> Vec<Change> {
    let note = Change::Note(Box::new(event::script(now_ns(), &script.command, &script.args, outcome)));
    let failed = script.fail_on_error && !matches!(outcome, Ok(0));
    std::iter::once(note).chain(failed.then_some(Change::Fail(event::SCRIPT_FAILED.to_owned()))).collect()
}
