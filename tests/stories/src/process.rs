//! A modelled task on a machine, and its agent's verdict about it.
//!
//! The job's word `run` says what the task does: `good` runs, `crash` ends at once, `late` ends after its healthy
//! verdict, `flaky` ends the first time only, and `deaf` and `deaf-on-NODE` run but fail their check.

mod illness;
mod turn;

use std::collections::BTreeSet;
use std::sync::Arc;

use model::job::Directory;
use model::service_registration::{CheckState, Details, Health};
use model::{
    AllocUpdate, Allocation, ClientStatus, DeploymentId, DesiredStatus, EventKind, JobType,
    ServiceRegistration, TaskEvent, TaskRunState, TaskState,
};

use crate::SECOND_NS;
use crate::job::{HEALTHY_DEADLINE_NS, MIN_HEALTHY_NS, number};

pub(crate) use illness::Illness;

const BATCH_WORK_NS: i64 = 6 * SECOND_NS;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Starts at this time at the earliest, ns.
    Waiting(i64),
    /// Crashes at this time, ns.
    Running(i64),
    /// Ends at this time, ns.
    Stopping(i64),
    Ended(ClientStatus),
}

#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) alloc: Arc<Allocation>,
    /// The servers' last list had it.
    pub(crate) listed: bool,
    pub(crate) unreported: bool,
    /// Its end is reported only after its volumes are unmounted.
    pub(crate) has_mounts: bool,
    /// Its agent may be a clone, and so cannot know that it has ended everywhere.
    pub(crate) is_end_withheld: bool,
    has_told_tasks_end: bool,
    phase: Phase,
    task: TaskState,
    /// The deployment that the verdict is for, and since when the agent has watched, ns.
    watched: Option<(DeploymentId, i64)>,
    healthy: Option<bool>,
    judged_again: bool,
    turns: turn::Turns,
    pub(crate) illness: Option<Illness>,
    /// Its illness makes it fail its check at this moment.
    is_deaf: bool,
    /// When its illness has made it crash, ns.
    pub(crate) crashes_ns: Vec<i64>,
    /// The events of accidents. Those of `task` only tell whether it was stopped.
    history: TaskState,
    pub(crate) found_files: Option<BTreeSet<Directory>>,
    /// Its agent has looked at its directories after its end.
    pub(crate) has_had_last_look: bool,
}

impl Process {
    pub(crate) fn new(alloc: Arc<Allocation>) -> Self {
        let (phase, task) = (Phase::Waiting(0), TaskState::default());
        Process {
            alloc,
            listed: true,
            unreported: false,
            has_mounts: false,
            is_end_withheld: false,
            has_told_tasks_end: false,
            phase,
            task,
            watched: None,
            healthy: None,
            judged_again: false,
            turns: turn::Turns::default(),
            illness: None,
            is_deaf: false,
            crashes_ns: Vec::new(),
            history: TaskState::default(),
            found_files: None,
            has_had_last_look: false,
        }
    }

    /// What a machine has that starts from a copy of this one's disk.
    pub(crate) fn rebooted(&self, now_ns: i64) -> Process {
        let mut copy = Process { illness: None, ..self.clone() };
        match self.phase {
            Phase::Running(_) => {
                (copy.phase, copy.unreported) = (Phase::Waiting(0), true);
                copy.task.state = TaskRunState::Pending;
            }
            Phase::Stopping(_) => copy.end(ClientStatus::Complete, now_ns),
            _ => {}
        }
        copy
    }

    /// Takes the servers' copy if they have changed it, or if the agent fetches all its allocations anew.
    pub(crate) fn hear(&mut self, alloc: &Arc<Allocation>, anew: bool) {
        if anew || self.alloc.alloc_modify_index < alloc.alloc_modify_index {
            self.alloc = alloc.clone();
            self.unreported |= alloc.client_status == ClientStatus::Unknown;
        }
    }

    pub(crate) fn as_last_told(&self) -> Allocation {
        let desired_status = if self.listed { self.alloc.desired_status } else { DesiredStatus::Stop };
        Allocation { desired_status, ..Allocation::clone(&self.alloc) }
    }

    /// True for batch work that has come to its own end, and has given its volumes back.
    pub(crate) fn has_done_its_work(&self) -> bool {
        self.phase == Phase::Ended(ClientStatus::Complete) && self.task.events.is_empty() && !self.has_mounts
    }

    pub(crate) fn alive(&self) -> bool {
        matches!(self.phase, Phase::Running(_) | Phase::Stopping(_))
    }

    pub(crate) fn has_started(&self) -> bool {
        self.task.started_at_ns != 0
    }

    /// For a task that has started.
    pub(crate) fn has_written(&self, now_ns: i64) -> bool {
        match self.setting("writes") {
            "start" => true,
            "late" => self.alive() && now_ns >= self.task.started_at_ns + 4 * SECOND_NS,
            "end" => self.phase == Phase::Ended(ClientStatus::Complete),
            _ => false,
        }
    }

    pub(crate) fn note_files(&mut self, found: BTreeSet<Directory>) {
        if !std::mem::replace(&mut self.has_had_last_look, matches!(self.phase, Phase::Ended(_))) {
            self.unreported |= self.found_files.as_ref() != Some(&found);
            self.found_files = Some(found);
        }
    }

    pub(crate) fn ended(&self) -> bool {
        matches!(self.phase, Phase::Ended(_))
    }

    /// True if the task runs and would pass its check.
    pub(crate) fn answers(&self, node: &str) -> bool {
        let run = self.setting("run");
        self.alive()
            && !self.turns.in_use.is_wrong
            && !self.is_deaf
            && run != "deaf"
            && run.strip_prefix("deaf-on-") != Some(node)
    }

    pub(crate) fn has_news(&self) -> bool {
        self.unreported && self.listed && !(self.lingers() && self.has_told_tasks_end)
    }

    /// True if its task has ended, and its agent does not report the allocation's end yet.
    fn lingers(&self) -> bool {
        self.ended() && (self.has_mounts || self.is_end_withheld)
    }

    fn setting(&self, key: &str) -> &str {
        self.alloc.job.task_groups[0].tasks[0].env.get(key).map_or("", String::as_str)
    }

    pub(crate) fn stop(&mut self, now_ns: i64) {
        let shutdown = self.setting("shutdown");
        let end_ns = now_ns + if shutdown.is_empty() { 0 } else { number(shutdown) * SECOND_NS };
        match self.phase {
            Phase::Waiting(_) => self.end(ClientStatus::Complete, now_ns),
            Phase::Running(_) => self.phase = Phase::Stopping(end_ns),
            _ => return,
        }
        self.task.events.push(TaskEvent::new(EventKind::Killing, 0, String::new()));
    }

    pub(crate) fn crash(&mut self, now_ns: i64) {
        if !matches!(self.phase, Phase::Running(_)) {
            return;
        }
        if self.task.restarts >= self.alloc.job.task_groups[0].restart_policy.attempts.unsigned_abs() {
            return self.end(ClientStatus::Failed, now_ns);
        }
        (self.phase, self.unreported) = (Phase::Waiting(now_ns + SECOND_NS), true);
        (self.task.state, self.task.last_restart_ns) = (TaskRunState::Pending, now_ns);
        self.task.restarts += 1;
    }

    pub(crate) fn fail(&mut self, now_ns: i64) {
        self.end(ClientStatus::Failed, now_ns);
    }

    fn end(&mut self, status: ClientStatus, now_ns: i64) {
        (self.phase, self.unreported) = (Phase::Ended(status), true);
        (self.task.state, self.task.finished_at_ns) = (TaskRunState::Dead, now_ns);
        self.task.failed = status == ClientStatus::Failed;
    }

    /// One second. `waits` says that a predecessor on this machine has not ended.
    pub(crate) fn run(
        &mut self,
        now_ns: i64,
        waits: bool,
        silent_since_ns: Option<i64>,
        flaked: &mut BTreeSet<String>,
    ) {
        let limit =
            self.alloc.job.task_groups[0].disconnect.as_ref().and_then(|block| block.stop_on_client_after);
        if silent_since_ns.zip(limit).is_some_and(|(since_ns, limit)| now_ns >= since_ns + limit.0) {
            self.stop(now_ns);
        }
        let batch = matches!(self.alloc.job.kind, JobType::Batch | JobType::Sysbatch);
        match self.phase {
            Phase::Waiting(at_ns) if !waits && now_ns >= at_ns => {
                let life_s = match self.setting("run") {
                    "crash" => 1,
                    "flaky" if flaked.insert(self.setting("release").to_owned()) => 1,
                    "late" => 5,
                    _ => 1_000_000,
                };
                (self.phase, self.unreported) = (Phase::Running(now_ns + life_s * SECOND_NS), true);
                (self.task.state, self.task.started_at_ns) = (TaskRunState::Running, now_ns);
                self.turns.in_use = self.turns.rendered;
            }
            Phase::Running(end_ns) if now_ns >= end_ns => self.crash(now_ns),
            Phase::Running(_) if batch && now_ns >= self.task.started_at_ns + BATCH_WORK_NS => {
                self.end(ClientStatus::Complete, now_ns);
            }
            Phase::Stopping(end_ns) if now_ns >= end_ns => self.end(ClientStatus::Complete, now_ns),
            _ => {}
        }
    }

    pub(crate) fn judge(&mut self, now_ns: i64, node: &str) {
        let deployment = self.alloc.deployment_id;
        let judged = !deployment.is_nil() || self.alloc.job.kind == JobType::Service;
        if !judged || !self.task.events.is_empty() {
            return;
        }
        if self.watched.is_none_or(|(id, _)| id != deployment) {
            (self.watched, self.healthy, self.judged_again) = (Some((deployment, now_ns)), None, false);
        }
        if self.healthy == Some(true) && matches!(self.phase, Phase::Waiting(_)) {
            (self.watched, self.healthy, self.judged_again) = (Some((deployment, now_ns)), None, true);
        }
        let (None, Some((_, since_ns))) = (self.healthy, self.watched) else { return };
        let update = self.alloc.job.task_groups[0].update.as_ref();
        let deadline_ns = update.map_or(HEALTHY_DEADLINE_NS, |update| update.healthy_deadline_ns);
        if self.answers(node) && now_ns >= since_ns.max(self.task.started_at_ns) + MIN_HEALTHY_NS {
            (self.healthy, self.unreported) = (Some(true), true);
        } else if self.task.failed || now_ns >= since_ns + deadline_ns {
            (self.healthy, self.unreported) = (Some(false), true);
        }
    }

    pub(crate) fn report(&mut self, now_ns: i64, node: &str) -> AllocUpdate {
        self.unreported = self.lingers();
        self.has_told_tasks_end = self.ended();
        self.status(now_ns, node)
    }

    pub(crate) fn status(&self, now_ns: i64, node: &str) -> AllocUpdate {
        let client_status = match self.phase {
            Phase::Waiting(_) => ClientStatus::Pending,
            Phase::Running(_) | Phase::Stopping(_) => ClientStatus::Running,
            Phase::Ended(_) if self.lingers() => ClientStatus::Running,
            Phase::Ended(status) => status,
        };
        let mut task = self.task.clone();
        if self.ended() {
            task.events.splice(0..0, self.history.last_oom_kill().cloned());
        } else {
            task.events.extend_from_slice(&self.history.events);
        }
        let has_service = !self.alloc.job.task_groups[0].tasks[0].services.is_empty();
        AllocUpdate {
            id: self.alloc.id,
            client_status,
            task_states: [("t".to_owned(), task)].into(),
            healthy: self.healthy,
            judged_again: self.judged_again,
            restart: self.turns.report,
            deployment_id: self.watched.map(|(id, _)| id).unwrap_or_default(),
            services: has_service.then(|| vec![self.registration(node)]),
            found_files: self.found_files.clone(),
            modify_time_ns: now_ns,
            ..AllocUpdate::default()
        }
    }

    fn registration(&self, node: &str) -> ServiceRegistration {
        let health = if self.answers(node) { Health::Passing } else { Health::Critical };
        let details =
            Details { checks: vec![CheckState { health, ..CheckState::default() }], ..Details::default() };
        let id = model::service_registration::registration_id(self.alloc.id, "t", "x", "");
        ServiceRegistration { id, service_name: "x".into(), details: Some(details), ..Default::default() }
    }
}
