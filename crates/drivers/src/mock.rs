//! The mock driver, for tests: simulates a task from its configuration without running anything.
//!
//! A mock task consists only of its start time and configuration, so it survives an agent restart like a real one.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use driver_options::ConfigError;
use driver_options::mock::{MockConfig, NAME, read};
use futures::FutureExt;
use futures::future::BoxFuture;
use model::node::DriverInfo;
use nix::sys::signal::Signal;
use serde_json::Value;
use tokio::sync::watch;

use super::{Driver, ExitResult, HandleError, Recovered, StartFailure, TaskConfig, TaskHandle, healthy_info};
use crate::clock;

pub(crate) struct MockDriver;

impl Driver for MockDriver {
    fn name(&self) -> &'static str {
        NAME
    }

    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        async move { healthy_info(NAME, now_ns) }.boxed()
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        read(config).map(drop)
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<Arc<dyn TaskHandle>, StartFailure>> {
        async move {
            let config = read(&task.config).map_err(|error| StartFailure::fatal(error.to_string()))?;
            tokio::time::sleep(nanos(config.start_block_for_ns)).await;
            if !config.start_error.is_empty() {
                let recoverable = config.start_error_recoverable;
                return Err(StartFailure { message: config.start_error, recoverable });
            }

            runtime::task::spawn(print(config.clone(), task));
            Ok(MockHandle::begin(config, clock::now_ns()) as Arc<dyn TaskHandle>)
        }
        .boxed()
    }

    fn recover(&self, task: TaskConfig) -> BoxFuture<'_, Recovered> {
        async move {
            // A start that was intended but not recorded may be repeated: a mock has no effects to repeat.
            if task.generation == 0 || task.started_at_ns == 0 {
                return Recovered::NotStarted;
            }
            match read(&task.config) {
                Ok(config) => Recovered::Attached {
                    handle: MockHandle::begin(config, task.started_at_ns),
                    generation: task.generation,
                    started_at_ns: task.started_at_ns,
                    has_ended: false,
                },
                Err(_) => Recovered::NotStarted,
            }
        }
        .boxed()
    }
}

fn nanos(ns: i64) -> Duration {
    Duration::from_nanos(ns.max(0).unsigned_abs())
}

async fn print(config: MockConfig, task: TaskConfig) {
    if config.stdout_string.is_empty() {
        return;
    }
    let logs = task.dirs.alloc.open_fixed("alloc/logs");
    let Ok(mut file) = logs.and_then(|logs| logs.append(format!("{}.stdout.0", task.task))) else { return };
    // Each start begins the file anew.
    let _ = file.set_len(0);
    for round in 0..=config.stdout_repeat {
        if round > 0 {
            tokio::time::sleep(nanos(config.stdout_repeat_duration_ns)).await;
        }
        if file.write_all(config.stdout_string.as_bytes()).is_err() {
            return;
        }
    }
}

struct MockHandle {
    config: MockConfig,
    exit: watch::Sender<Option<ExitResult>>,
}

impl MockHandle {
    fn begin(config: MockConfig, started_at_ns: i64) -> Arc<Self> {
        let handle = Arc::new(MockHandle { config, exit: watch::Sender::new(None) });
        let running = Arc::downgrade(&handle);
        let elapsed = clock::now_ns().saturating_sub(started_at_ns);
        let rest = nanos(handle.config.run_for_ns.saturating_sub(elapsed));
        runtime::task::spawn(async move {
            tokio::time::sleep(rest).await;
            if let Some(handle) = running.upgrade() {
                let MockConfig { exit_code, exit_signal: signal, exit_message: message, .. } =
                    handle.config.clone();
                handle.end(ExitResult { exit_code, signal, message, ..ExitResult::default() });
            }
        });
        handle
    }

    fn end(&self, exit: ExitResult) {
        self.exit.send_if_modified(|current| {
            let first = current.is_none();
            if first {
                *current = Some(exit);
            }
            first
        });
    }
}

impl TaskHandle for MockHandle {
    fn wait(&self) -> BoxFuture<'_, ExitResult> {
        let mut exit = self.exit.subscribe();
        async move {
            let ended = exit.wait_for(Option::is_some).await.map(|exit| exit.clone());
            ended.ok().flatten().unwrap_or_default()
        }
        .boxed()
    }

    fn signal(&self, _signal: i32) -> BoxFuture<'_, Result<(), HandleError>> {
        let error = self.config.signal_error.clone();
        async move { if error.is_empty() { Ok(()) } else { Err(HandleError(error)) } }.boxed()
    }

    fn stop(&self, signal: Option<i32>, timeout_ms: u64) -> BoxFuture<'_, Result<(), HandleError>> {
        async move {
            let timeout = Duration::from_millis(timeout_ms);
            let after = nanos(self.config.kill_after_ns).min(timeout);
            let exit = self.exit.clone();
            let obeyed = nanos(self.config.kill_after_ns) <= timeout;
            let signal = i64::from(if obeyed { signal.unwrap_or(Signal::SIGINT as i32) } else { 9 });
            runtime::task::spawn(async move {
                tokio::time::sleep(after).await;
                exit.send_if_modified(|current| {
                    let first = current.is_none();
                    if first {
                        *current =
                            Some(ExitResult { exit_code: 128 + signal, signal, ..ExitResult::default() });
                    }
                    first
                });
            });
            Ok(())
        }
        .boxed()
    }

    fn acknowledge(&self) -> BoxFuture<'_, ()> {
        async {}.boxed()
    }

    fn pid(&self) -> Option<i32> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn task(config: Value) -> TaskConfig {
        let config = serde_json::from_value(config).unwrap();
        TaskConfig { label: "a/t".into(), task: "t".into(), generation: 1, config, ..TaskConfig::default() }
    }

    #[tokio::test]
    async fn task_exits_as_configured() {
        let handle = MockDriver.start(task(json!({"run_for": "5ms", "exit_code": 3}))).await.ok().unwrap();
        assert_eq!(handle.wait().await.exit_code, 3);
        let failure =
            MockDriver.start(task(json!({"start_error": "no", "start_error_recoverable": true}))).await;
        assert!(failure.err().unwrap().recoverable);
    }

    #[tokio::test]
    async fn task_stops_on_request_and_survives_agent_restart() {
        let handle = MockDriver.start(task(json!({"run_for": "1h"}))).await.ok().unwrap();
        handle.stop(Some(2), 1000).await.unwrap();
        assert_eq!(handle.wait().await.signal, 2);
        let mut before = task(json!({"run_for": "1s", "exit_code": 4}));
        before.started_at_ns = clock::now_ns() - 2_000_000_000;
        let Recovered::Attached { handle, .. } = MockDriver.recover(before).await else {
            panic!("not attached")
        };
        assert_eq!(handle.wait().await.exit_code, 4);
    }

    #[test]
    fn an_unknown_option_is_named() {
        let error = MockDriver.validate(&task(json!({"runfor": "1s"})).config).unwrap_err();
        assert!(error.to_string().starts_with("mock_driver: unknown option \"runfor\""));
    }
}
