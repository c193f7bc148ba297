//! A driver that keeps records as the supervisors do, and runs nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use drivers::exec_process::{ExecChild, ExecProcess, Inlet};
use drivers::{
    ConfigError, Driver, ExecCommand, ExitResult, HandleError, Progress, Recovered, StartFailure, TaskConfig,
    TaskHandle,
};
use futures::FutureExt;
use futures::future::{BoxFuture, ready};
use model::node::DriverInfo;
use tokio::time::sleep;

use super::super::history::{Fact, MS, Process};
use super::super::invent::Task;
use super::super::job::GRACE_MS;
use super::{Machine, State};
use crate::clock::now_ns;

pub(in crate::agent::stories) const DRIVER: &str = "modelled";
/// The check passes once `main` has run for this long.
const WARMS_UP_MS: i64 = GRACE_MS - 2_000;

fn number(task: &TaskConfig) -> u64 {
    task.owner.alloc_id.0.as_u128() as u64
}

impl State {
    fn task(&self, config: &TaskConfig) -> Task {
        *self.tasks.iter().find(|task| task.name == config.task).unwrap()
    }

    /// The task's last process, if it is of this generation or a later one.
    fn record(&self, task: &TaskConfig) -> Option<(usize, &Process)> {
        let mut all = self.history.processes.iter().enumerate();
        let last = all.rfind(|(_, process)| process.alloc == number(task) && process.task == task.task);
        last.filter(|(_, process)| process.generation >= task.generation)
    }

    fn start(&mut self, config: &TaskConfig) -> Result<usize, &'static str> {
        match self.record(config) {
            Some((_, Process { exit_code: None, .. })) => return Err("this generation was started before"),
            Some((at, _)) => return Ok(at),
            None if self.is_full => return Err("the disk is full"),
            None => {}
        }
        let (task, data, now) = (self.task(config), config.dirs.shared.join("data"), now_ns());
        let marks = std::fs::read_dir(&data).unwrap().map(|entry| entry.unwrap().file_name());
        let found = marks.map(|name| name.to_str().unwrap().parse().unwrap()).collect();
        std::fs::write(data.join(number(config).to_string()), "").unwrap();
        self.history.processes.push(Process {
            alloc: number(config),
            task: task.name,
            generation: config.generation,
            started_ns: now,
            signalled_ns: None,
            ends_ns: task.runs_ms.map_or(i64::MAX, |ms| now + ms * MS),
            exit_code: Some(0),
            found,
        });
        Ok(self.history.processes.len() - 1)
    }
}

impl Driver for Machine {
    fn name(&self) -> &'static str {
        DRIVER
    }

    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        ready(drivers::healthy_info(DRIVER, now_ns)).boxed()
    }

    fn validate(&self, _: &BTreeMap<String, serde_json::Value>) -> Result<(), ConfigError> {
        Ok(())
    }

    fn prepare<'a>(
        &'a self,
        task: &'a TaskConfig,
        _: &'a Progress,
    ) -> BoxFuture<'a, Result<(), StartFailure>> {
        sleep(Duration::from_millis(self.read().task(task).prepares_ms.unsigned_abs())).map(Ok).boxed()
    }

    fn start(&self, config: TaskConfig) -> BoxFuture<'_, Result<Arc<dyn TaskHandle>, StartFailure>> {
        self.step(move |state| match state.start(&config) {
            Ok(at) => Ok(Arc::new(Handle(self.clone(), at)) as Arc<dyn TaskHandle>),
            Err(why) => {
                state.note(Fact::Refused { alloc: number(&config), task: state.task(&config).name, why });
                Err(StartFailure::recoverable(why))
            }
        })
        .boxed()
    }

    fn exec(&self, task: TaskConfig, _: ExecCommand) -> BoxFuture<'_, Result<ExecProcess, HandleError>> {
        let (state, now) = (self.read(), now_ns());
        let is_warm = |process: &Process| process.runs_at(now) && process.runs_at(now - WARMS_UP_MS * MS);
        let code = if !state.check_fails && state.record(&task).is_some_and(|(_, process)| is_warm(process)) {
            0
        } else {
            2
        };
        let (child, inlet) = (Box::new(Check(code)), Box::new(Check(code)));
        ready(Ok(ExecProcess { child, inlet, stdout: Box::new(tokio::io::empty()), stderr: None })).boxed()
    }

    fn recover(&self, task: TaskConfig) -> BoxFuture<'_, Recovered> {
        self.step(move |state| match state.record(&task) {
            None => Recovered::NotStarted,
            Some((_, own @ Process { exit_code: None, .. })) => {
                Recovered::Rebooted { generation: own.generation }
            }
            Some((at, own)) => Recovered::Attached {
                handle: Arc::new(Handle(self.clone(), at)),
                generation: own.generation,
                started_at_ns: own.started_ns,
                has_ended: !own.runs_at(now_ns()),
            },
        })
        .boxed()
    }
}

/// A process, by its place in the history.
struct Handle(Machine, usize);

impl TaskHandle for Handle {
    fn wait(&self) -> BoxFuture<'_, ExitResult> {
        let end = |state: &State| {
            (state.history.processes[self.1].ends_ns, state.history.processes[self.1].exit_code)
        };
        async move {
            loop {
                let (ends_ns, exit_code) = end(&self.0.read());
                let left_ns = ends_ns - now_ns();
                if left_ns <= 0 {
                    return ExitResult { exit_code: exit_code.unwrap_or(-1), ..ExitResult::default() };
                }
                tokio::select! {
                    () = sleep(Duration::from_nanos(left_ns.unsigned_abs())), if ends_ns < i64::MAX => {}
                    () = self.0.until(|state| end(state).0 != ends_ns) => {}
                }
            }
        }
        .boxed()
    }

    fn signal(&self, _: i32) -> BoxFuture<'_, Result<(), HandleError>> {
        ready(Ok(())).boxed()
    }

    fn stop(&self, _: Option<i32>, timeout_ms: u64) -> BoxFuture<'_, Result<(), HandleError>> {
        let stop = move |state: &mut State| {
            let (own, now) = (&mut state.history.processes[self.1], now_ns());
            let task = state.tasks.iter().find(|task| task.name == own.task).unwrap();
            if own.runs_at(now) && own.signalled_ns.is_none() {
                own.signalled_ns = Some(now);
                own.ends_ns = own.ends_ns.min(now + 1 + task.lingers_ms.min(timeout_ms as i64) * MS);
                own.exit_code = Some(130);
            }
        };
        self.0.step(stop).map(Ok).boxed()
    }

    fn acknowledge(&self) -> BoxFuture<'_, ()> {
        self.0.step(|_| ()).boxed()
    }

    fn pid(&self) -> Option<i32> {
        None
    }
}

/// A script check that has ended with this code.
struct Check(i64);

impl ExecChild for Check {
    fn wait(&mut self) -> BoxFuture<'_, i64> {
        ready(self.0).boxed()
    }

    fn kill(&self) {}
}

impl Inlet for Check {
    fn write_all<'a>(&'a mut self, _: &'a [u8]) -> BoxFuture<'a, std::io::Result<()>> {
        ready(Ok(())).boxed()
    }

    fn close(&mut self) -> BoxFuture<'_, ()> {
        ready(()).boxed()
    }

    fn resize(&mut self, _: u16, _: u16) -> BoxFuture<'_, ()> {
        ready(()).boxed()
    }
}
