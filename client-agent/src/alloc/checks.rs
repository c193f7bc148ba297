//! Runs an allocation's service checks. Each has a tokio task that probes at its interval and stores the latest result.

mod probe;
mod status;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::job::OnUpdate;
use model::service_registration::CheckState;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::{Notify, mpsc, oneshot};
use tokio_util::task::AbortOnDropHandle;

use crate::alloc::command::AllocCommand;
use crate::clock::now_ns;
use crate::peers::consul::registrations::CheckResults;
use crate::peers::services::CheckSpec;
use probe::ProbeResult;
pub(crate) use probe::script::ScriptTargets;
use status::{Status, Tally};

const INTERVAL_MIN: Duration = Duration::from_secs(1);
const TIMEOUT_DEFAULT: Duration = Duration::from_secs(5);
/// Characters of a probe's output that the servers get.
const REPORTED_OUTPUT: usize = 256;
/// For this long after a proxy has gone, a probe that fails is repeated. It would take the instance out for an interval.
const PROXY_RESTART_NS: i64 = 2_000_000_000;
const REPEAT_PAUSE: Duration = Duration::from_millis(100);

#[derive(Debug, Clone)]
struct Held {
    spec: CheckSpec,
    status: Status,
    /// When the status last changed, ns since 1970.
    since_ns: i64,
    status_code: u16,
    output: String,
    looked_at_ns: i64,
    /// When the last probe that did not fail began; 0 if there was none.
    passed_at_ns: i64,
    /// The start of the output when the status last changed; `None` before the first probe.
    reported_output: Option<String>,
    /// A real Consul runs the check too, and does not show it as passing.
    awaits_consul: bool,
}

/// The latest result of each check, by id.
#[derive(Default)]
pub(crate) struct Results {
    held: Mutex<BTreeMap<String, Held>>,
    changed: Notify,
    /// The grace of a group's checks counts from this time, ns since 1970; `None` while a task is on its way.
    group_up_since_ns: Mutex<Option<i64>>,
    /// Whether the group's proxies run, and when that has last ended, ns since 1970.
    proxies: Mutex<(bool, i64)>,
}

/// The combined state of the checks that count for deployment health.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CheckHealth {
    /// All have passed since this time, ns since 1970; 0 if there are none.
    PassingSince(i64),
    /// At least one is pending or failing.
    NotPassing,
}

impl Results {
    pub(crate) fn set_group_up_since(&self, since_ns: Option<i64>) {
        *self.group_up_since_ns.lock() = since_ns;
    }

    pub(crate) fn set_proxies_up(&self, are_up: bool) {
        let (were_up, gone_at_ns) = &mut *self.proxies.lock();
        if std::mem::replace(were_up, are_up) && !are_up {
            *gone_at_ns = now_ns();
        }
    }

    fn is_proxy_restarting(&self) -> bool {
        (0..PROXY_RESTART_NS).contains(&now_ns().saturating_sub(self.proxies.lock().1))
    }

    /// Waits for a result to change.
    pub(crate) async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Checks with `on_update = "ignore"` do not count, and those that ignore warnings pass with one.
    pub(crate) fn health(&self) -> CheckHealth {
        let held = self.held.lock();
        let mut since = 0;
        for check in held.values() {
            match (&check.spec.check.on_update, check.status) {
                (OnUpdate::Ignore, _) => continue,
                _ if check.awaits_consul => return CheckHealth::NotPassing,
                (_, Status::Success) | (OnUpdate::IgnoreWarnings, Status::Warning) => {}
                _ => return CheckHealth::NotPassing,
            }
            since = since.max(check.since_ns);
        }
        CheckHealth::PassingSince(since)
    }

    /// True if every check that counts has passed a probe that began at this time or later.
    pub(crate) fn passed_after(&self, time_ns: i64) -> bool {
        let held = self.held.lock();
        held.values()
            .all(|check| check.spec.check.on_update == OnUpdate::Ignore || check.passed_at_ns >= time_ns)
    }

    /// Fills in a check's state. One that does not run stays critical.
    pub(crate) fn describe(&self, state: &mut CheckState) {
        if let Some(held) = self.held.lock().get(&state.id) {
            state.health = held.status.health();
            state.unprobed = held.reported_output.is_none();
            state.output = held.reported_output.clone().unwrap_or_default();
        }
    }

    /// The body of `GET /v1/client/allocation/:id/checks`; `null` without checks.
    pub(crate) fn json(&self) -> Value {
        let held = self.held.lock();
        if held.is_empty() {
            return Value::Null;
        }
        // The catalog and Consul know a check by its short id. Under a new one, it would lose its state in an upgrade.
        held.iter()
            .map(|(id, check)| (hex::encode(model::codec::digest(id.as_bytes())), check))
            .map(|(id, check)| (id.clone(), shown(&id, check)))
            .collect::<serde_json::Map<_, _>>()
            .into()
    }
}

impl CheckResults for Results {
    fn await_consul(&self, id: &str, awaits: bool) {
        if let Some(held) = self.held.lock().get_mut(id).filter(|held| held.awaits_consul != awaits) {
            (held.awaits_consul, held.since_ns) = (awaits, now_ns());
            self.changed.notify_one();
        }
    }
}

fn shown(id: &str, held: &Held) -> Value {
    let spec = &held.spec;
    let mut value = json!({
        "ID": id,
        "Mode": if spec.check.on_update == OnUpdate::Ignore { "readiness" } else { "healthiness" },
        "Status": held.status.as_str(),
        "Output": held.output,
        "Timestamp": held.looked_at_ns / 1_000_000_000,
        "Group": spec.group,
        "Service": spec.service,
        "Check": spec.check.name,
    });
    if let Some(fields) = value.as_object_mut() {
        if held.status_code != 0 {
            fields.insert("StatusCode".to_owned(), held.status_code.into());
        }
        if !spec.task.is_empty() {
            fields.insert("Task".to_owned(), spec.task.clone().into());
        }
    }
    value
}

/// The running checks of one allocation.
pub(crate) struct Checks {
    results: Arc<Results>,
    tasks: BTreeMap<String, (CheckSpec, AbortOnDropHandle<()>)>,
    commands: mpsc::WeakSender<AllocCommand>,
    script_targets: Arc<ScriptTargets>,
}

impl Checks {
    pub(crate) fn new(commands: &mpsc::Sender<AllocCommand>, script_targets: ScriptTargets) -> Self {
        Checks {
            results: Arc::default(),
            tasks: BTreeMap::new(),
            commands: commands.downgrade(),
            script_targets: Arc::new(script_targets),
        }
    }

    pub(crate) fn results(&self) -> Arc<Results> {
        Arc::clone(&self.results)
    }

    /// Starts and stops checks so that exactly the `wanted` ones run.
    pub(crate) fn keep(&mut self, wanted: BTreeMap<String, CheckSpec>) {
        self.tasks.retain(|id, (spec, _)| {
            let stays = wanted.get(id) == Some(spec);
            if !stays {
                self.results.held.lock().remove(id);
            }
            stays
        });
        for (id, spec) in wanted {
            if self.tasks.contains_key(&id) {
                continue;
            }
            let held = Held {
                spec: spec.clone(),
                status: Status::initial(&spec.check),
                since_ns: now_ns(),
                status_code: 0,
                output: "nomad: waiting to run".to_owned(),
                looked_at_ns: now_ns(),
                passed_at_ns: 0,
                reported_output: None,
                awaits_consul: false,
            };
            self.results.held.lock().insert(id.clone(), held);
            let watch = Watch {
                spec: spec.clone(),
                results: self.results(),
                commands: self.commands.clone(),
                script_targets: Arc::clone(&self.script_targets),
            };
            self.tasks.insert(id, (spec, runtime::task::spawn_owned("service-check", watch.run())));
        }
    }
}

/// One running check.
struct Watch {
    spec: CheckSpec,
    results: Arc<Results>,
    commands: mpsc::WeakSender<AllocCommand>,
    script_targets: Arc<ScriptTargets>,
}

fn duration(ns: i64, least: Duration) -> Duration {
    Duration::from_nanos(ns.max(0).unsigned_abs()).max(least)
}

impl Watch {
    async fn run(self) {
        let check = &self.spec.check;
        let interval = duration(check.interval.0, INTERVAL_MIN);
        let timeout =
            if check.timeout.0 > 0 { duration(check.timeout.0, Duration::ZERO) } else { TIMEOUT_DEFAULT };
        let mut tally = Tally::of(check);
        let (mut since_ns, mut failures) = (now_ns(), 0);
        loop {
            let asked_ns = now_ns();
            let answer = match tokio::time::timeout(timeout, probe::ask(&self.spec, &self.script_targets))
                .await
            {
                Ok(answer) => answer,
                Err(_) => ProbeResult::failure(format!("nomad: no answer within {}s", timeout.as_secs_f64())),
            };
            if answer.status == Status::Failure && self.results.is_proxy_restarting() {
                tokio::time::sleep(REPEAT_PAUSE).await;
                continue;
            }
            // Failures during the grace period do not count toward a restart.
            let counts = self.grace_is_over(since_ns);
            let status = self.note(&answer, asked_ns, &mut tally);
            failures = if counts && self.is_failing(status) { failures + 1 } else { 0 };
            if self.restart_is_due(failures) {
                self.restart().await;
                (since_ns, failures) = (now_ns(), 0);
            }
            // A proxy is ready as soon as it runs again.
            let awaits_proxy = self.spec.proxy_task.is_some() && status == Status::Failure;
            tokio::time::sleep(if awaits_proxy { INTERVAL_MIN } else { interval }).await;
        }
    }

    /// Stores a probe result and returns the check's status.
    fn note(&self, answer: &ProbeResult, asked_ns: i64, tally: &mut Tally) -> Status {
        let mut held = self.results.held.lock();
        let Some(held) = held.get_mut(&self.spec.id) else { return Status::Pending };
        let status = tally.take(answer.status, &self.spec.check).unwrap_or(held.status);
        let now = now_ns();
        if status != held.status || held.reported_output.is_none() {
            held.reported_output = Some(answer.output.chars().take(REPORTED_OUTPUT).collect());
            self.results.changed.notify_one();
        }
        if status != held.status {
            (held.status, held.since_ns) = (status, now);
        }
        held.status_code = answer.status_code;
        held.output.clone_from(&answer.output);
        held.looked_at_ns = now;
        if answer.status != Status::Failure {
            held.passed_at_ns = asked_ns;
        }
        status
    }

    fn grace_is_over(&self, since_ns: i64) -> bool {
        let grace = self.spec.check.check_restart.as_ref().and_then(|restart| restart.grace);
        let up_since_ns = if self.spec.of_group { *self.results.group_up_since_ns.lock() } else { Some(0) };
        now_ns()
            >= since_ns
                .max(up_since_ns.unwrap_or(i64::MAX))
                .saturating_add(grace.map_or(1_000_000_000, |grace| grace.0))
    }

    /// True for a status that counts toward `check_restart`.
    fn is_failing(&self, status: Status) -> bool {
        let ignores = self.spec.check.check_restart.as_ref().is_some_and(|restart| restart.ignore_warnings);
        status == Status::Failure || (status == Status::Warning && !ignores)
    }

    /// True when consecutive failures have reached the `check_restart` limit.
    fn restart_is_due(&self, failures: i64) -> bool {
        let limit = self.spec.check.check_restart.as_ref().map_or(0, |restart| restart.limit);
        limit > 0 && failures >= limit
    }

    async fn restart(&self) {
        let Some(commands) = self.commands.upgrade() else { return };
        let (reply, answer) = oneshot::channel();
        let task = (!self.spec.of_group).then(|| self.spec.task.clone());
        let why = format!("healthcheck: check {:?} unhealthy", self.spec.check.name);
        let command = AllocCommand::Restart { task, why, failure: true, reply };
        if commands.send(command).await.is_ok() {
            // An error means that the task is already restarting or has ended.
            let _ = answer.await;
        }
    }
}
