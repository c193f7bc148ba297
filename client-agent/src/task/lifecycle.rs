//! A task's lifecycle as a pure state machine over its stored row. Time and jitter are arguments.
//!
//! `runner.rs` performs the side effects, and flushes the row before it acts on a transition or reports it.

use model::TaskRunState;
use model::job::RestartPolicy;
use supervisor::ExitResult;

use super::event;
use super::restart::{Ending, Verdict};
use crate::node::store::task_row::{Phase, RollingCounts, TaskRow};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum KillReason {
    /// The allocation was stopped.
    Stopped,
    /// That task of the group has failed.
    SiblingFailed(String),
    /// The group's leader has ended.
    LeaderDead,
    /// All main tasks have ended.
    MainDead,
    /// `max_run_duration` was exceeded.
    Overtime,
    /// The allocation's setup failed with this error.
    Unprepared(String),
    /// The agent is shutting down in development mode.
    Shutdown,
}

/// What a task's state does not say, and its services and its allocation's health depend on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Standing {
    Staying,
    /// It still runs, but is about to end or to restart.
    Leaving,
    /// Its schedule stops it or holds it back.
    Paused,
}

/// A process that is to end, and waits for its kill signal or has got it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Departure {
    pub(crate) generation: u64,
    /// The group's services leave the catalogue with the task's own.
    pub(crate) withdraws_group: bool,
    /// It is part of a restart of the whole group.
    pub(crate) with_group: bool,
}

/// What a rolling restart needs to know of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rolling {
    pub(crate) generation: u64,
    /// The process of that generation runs.
    pub(crate) runs: bool,
    pub(crate) counts: RollingCounts,
}

/// The inputs of a restart decision.
pub(crate) struct Policy<'a> {
    pub(crate) restart: &'a RestartPolicy,
    pub(crate) on_success: bool,
    /// A proxy's first attempt in an interval has no delay, because its whole group waits for it.
    pub(crate) is_proxy: bool,
    /// A random number in 0..1.
    pub(crate) jitter: f64,
}

impl TaskRow {
    pub(crate) fn standing(&self) -> Standing {
        match self.phase {
            Phase::Dead => Standing::Staying,
            _ if self.paused => Standing::Paused,
            Phase::Running if self.killing || self.restarting || self.halting => Standing::Leaving,
            _ => Standing::Staying,
        }
    }

    pub(crate) fn departure(&self) -> Option<Departure> {
        let withdraws_group = self.killing || self.paused || !self.keeps_services;
        (self.phase == Phase::Running && self.standing() != Standing::Staying).then_some(Departure {
            generation: self.generation,
            withdraws_group,
            with_group: self.restart_anew,
        })
    }

    pub(crate) fn rolling(&self) -> Rolling {
        Rolling { generation: self.generation, runs: self.phase == Phase::Running, counts: self.rolling }
    }

    /// Records that a rolling template has changed under the running task. Only the first change adds `event`.
    pub(crate) fn owe_restart(&mut self, event: model::TaskEvent) {
        self.rolling.changes += 1;
        if !std::mem::replace(&mut self.rolling.owed, true) {
            self.state.push(event);
        }
    }

    /// Records the allocation's arrival.
    pub(crate) fn received(&mut self, now_ns: i64) {
        self.state.push(event::received(now_ns));
    }

    /// Records the intent to start a new generation. Flush the row before starting it.
    pub(crate) fn intend(&mut self) {
        self.generation += 1;
        self.generation_started_ns = 0;
        (self.restarting, self.restart_anew, self.halting) = (false, false, false);
        self.rolling.owed = false;
        self.phase = Phase::Intended;
    }

    pub(crate) fn started(&mut self, now_ns: i64) {
        self.phase = Phase::Running;
        self.generation_started_ns = now_ns;
        self.state.state = TaskRunState::Running;
        self.state.started_at_ns = now_ns;
        self.state.push(event::started(now_ns));
    }

    /// Records a start that the driver knows and the row does not.
    pub(crate) fn adopt(&mut self, generation: u64, started_at_ns: i64) {
        if generation > self.generation {
            // What was decided concerned an earlier process.
            (self.restarting, self.restart_asked, self.restart_anew) = (false, false, false);
            (self.halting, self.state.failed, self.state.finished_at_ns) = (false, false, 0);
        }
        self.generation = generation;
        self.started(started_at_ns);
    }

    pub(crate) fn exited(&mut self, exit: &ExitResult, policy: &Policy<'_>, now_ns: i64) {
        self.state.push(event::terminated(now_ns, exit));
        if self.killing {
            self.state.push(event::killed(now_ns));
            return self.die(self.failing, now_ns);
        }
        if self.halting {
            (self.phase, self.state.last_restart_ns, self.state.first_run_ns) = (Phase::Pending, now_ns, 0);
            return self.start_anew(now_ns);
        }
        if self.paused {
            // A pause is no restart: it uses up no attempt, and a deployment does not judge the allocation again.
            (self.restart_asked, self.restart_anew) = (false, false);
            self.state.state = TaskRunState::Pending;
            self.phase = Phase::Waiting { until_ns: now_ns };
            return;
        }
        if std::mem::take(&mut self.restart_asked) {
            self.wait("", 0, now_ns);
            if std::mem::take(&mut self.restart_anew) {
                (self.phase, self.state.started_at_ns) = (Phase::Pending, 0);
            }
            return;
        }
        let ending = if exit.successful() { Ending::Success } else { Ending::Failure };
        self.follow(ending, policy, now_ns);
        if self.restart_anew && self.phase != Phase::Dead {
            // The tasks that come after this one wait for its next start.
            self.state.started_at_ns = 0;
        }
    }

    /// Records that the machine shuts down under the running task.
    pub(crate) fn halt(&mut self, now_ns: i64) {
        if !std::mem::replace(&mut self.halting, true) && !self.killing {
            self.state.push(event::restart_signaled(now_ns, model::alloc::SHUTTING_DOWN));
        }
    }

    pub(crate) fn may_have_process(&self) -> bool {
        matches!(self.phase, Phase::Intended | Phase::Running)
    }

    /// Records that the task's schedule has stopped or started to allow it to run.
    pub(crate) fn set_paused(&mut self, paused: bool, now_ns: i64) {
        if std::mem::replace(&mut self.paused, paused) != paused {
            self.state.push(event::scheduled(now_ns, paused));
        }
    }

    /// Records a failed start attempt.
    pub(crate) fn not_started(
        &mut self,
        event: model::TaskEvent,
        recoverable: bool,
        policy: &Policy<'_>,
        now_ns: i64,
    ) {
        self.state.push(event);
        if self.killing {
            return self.die(self.failing, now_ns);
        }
        let ending = if recoverable { Ending::StartRecoverable } else { Ending::StartUnrecoverable };
        self.follow(ending, policy, now_ns);
    }

    /// Fails the task permanently.
    pub(crate) fn fail(&mut self, event: model::TaskEvent, now_ns: i64) {
        self.state.push(event);
        self.die(true, now_ns);
    }

    /// Marks a running task to be killed as failed.
    pub(crate) fn end_as_failed(&mut self, event: model::TaskEvent) {
        self.state.push(event);
        (self.killing, self.failing) = (true, true);
        // Set this now, so that the deployment fails without waiting for the exit.
        self.state.failed = true;
    }

    fn follow(&mut self, ending: Ending, policy: &Policy<'_>, now_ns: i64) {
        match self.tracker.decide(policy.restart, policy.on_success, ending, now_ns, policy.jitter) {
            Verdict::Done => self.die(false, now_ns),
            Verdict::Again(delay_ns) => {
                self.state.push(event::runs_again(now_ns, delay_ns));
                self.state.first_run_ns = self.state.steady_since_ns();
                self.state.state = TaskRunState::Pending;
                self.phase = Phase::Waiting { until_ns: now_ns.saturating_add(delay_ns) };
            }
            Verdict::Restart { reason, delay_ns } => {
                self.rolling.crashes += 1;
                let delay_ns = if policy.is_proxy && self.tracker.is_first_attempt() { 0 } else { delay_ns };
                self.wait(&reason, delay_ns, now_ns);
            }
            Verdict::Fail { reason } => {
                self.state.push(event::not_restarting(now_ns, &reason));
                self.die(true, now_ns);
            }
        }
    }

    fn wait(&mut self, reason: &str, delay_ns: i64, now_ns: i64) {
        self.state.push(event::restarting(now_ns, reason, delay_ns));
        self.state.state = TaskRunState::Pending;
        self.state.restarts += 1;
        self.state.first_run_ns = 0;
        self.state.last_restart_ns = now_ns;
        self.phase = Phase::Waiting { until_ns: now_ns.saturating_add(delay_ns) };
    }

    /// Makes a finished task pending again.
    pub(crate) fn revive(&mut self, event: model::TaskEvent, now_ns: i64) {
        self.state.push(event);
        self.wait("", 0, now_ns);
        self.phase = Phase::Pending;
        (self.killing, self.failing) = (false, false);
        self.state.failed = false;
        self.state.finished_at_ns = 0;
        self.state.started_at_ns = 0;
    }

    /// Records a kill. A task without a process is dead at once; otherwise the runner must stop it.
    pub(crate) fn kill(&mut self, reason: &KillReason, timeout_ns: i64, now_ns: i64) {
        if self.killing || self.phase == Phase::Dead {
            return;
        }
        self.killing = true;
        match reason {
            KillReason::SiblingFailed(sibling) => self.state.push(event::sibling_failed(now_ns, sibling)),
            KillReason::LeaderDead => self.state.push(event::leader_dead(now_ns)),
            KillReason::MainDead => self.state.push(event::main_dead(now_ns)),
            KillReason::Unprepared(why) => {
                self.state.push(event::setup_failure(now_ns, why));
                if matches!(self.phase, Phase::Pending | Phase::Waiting { .. }) {
                    return self.die(true, now_ns);
                }
                self.failing = true;
            }
            KillReason::Stopped | KillReason::Overtime | KillReason::Shutdown => {}
        }
        self.state.push(event::killing(now_ns, timeout_ns));
        // Nomad emits no exit event if nothing was running.
        if matches!(self.phase, Phase::Pending | Phase::Waiting { .. }) {
            self.die(false, now_ns);
        }
    }

    /// Records that a start, which the row may not know, has ended with the machine. That uses up no attempt.
    pub(crate) fn rebooted(&mut self, generation: u64, now_ns: i64) {
        if self.killing {
            self.state.push(event::killed(now_ns));
            self.die(self.failing, now_ns);
        } else {
            self.state.push(event::restarting(now_ns, "The machine was started again", 0));
            (self.phase, self.state.last_restart_ns, self.state.first_run_ns) = (Phase::Pending, now_ns, 0);
        }
        self.generation = generation;
    }

    /// Has a task without a process wait for its place in the lifecycle order, as before its first start.
    pub(crate) fn start_anew(&mut self, now_ns: i64) {
        match self.phase {
            Phase::Dead | Phase::Running => return,
            Phase::Intended if self.killing => return self.die(self.failing, now_ns),
            // The same generation is intended again, so that the driver cannot start a second process.
            Phase::Intended => self.generation = self.generation.saturating_sub(1),
            Phase::Pending | Phase::Waiting { .. } => {}
        }
        (self.phase, self.state.state, self.state.started_at_ns) = (Phase::Pending, TaskRunState::Pending, 0);
        (self.restart_asked, self.restart_anew) = (false, false);
    }

    fn die(&mut self, failed: bool, now_ns: i64) {
        self.phase = Phase::Dead;
        self.state.state = TaskRunState::Dead;
        self.state.failed = failed;
        self.state.finished_at_ns = now_ns;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::job::RestartMode;

    fn kinds(row: &TaskRow) -> Vec<&str> {
        row.state.events.iter().map(|event| event.kind.as_str()).collect()
    }

    fn policy(restart: &RestartPolicy) -> Policy<'_> {
        Policy { restart, on_success: false, is_proxy: false, jitter: 0.0 }
    }

    fn begun() -> TaskRow {
        let mut row = TaskRow::default();
        row.received(1);
        row.state.push(event::task_setup(2, "Building Task Directory"));
        row.intend();
        row.started(3);
        row
    }

    #[test]
    fn a_failing_batch_task_as_recorded() {
        let restart = RestartPolicy {
            attempts: 1,
            interval_ns: 60_000_000_000,
            delay_ns: 5,
            mode: RestartMode::Fail,
            ..Default::default()
        };
        let exit = ExitResult { exit_code: 3, ..ExitResult::default() };
        let mut row = begun();
        row.exited(&exit, &policy(&restart), 10);
        assert_eq!(row.phase, Phase::Waiting { until_ns: 15 });
        row.intend();
        row.started(15);
        row.exited(&exit, &policy(&restart), 20);
        let expected = [
            "Received",
            "Task Setup",
            "Started",
            "Terminated",
            "Restarting",
            "Started",
            "Terminated",
            "Not Restarting",
        ];
        assert_eq!(kinds(&row), expected);
        assert!(row.state.failed && row.phase == Phase::Dead && row.generation == 2);
        assert_eq!(row.state.events[3].display_message, "Exit Code: 3");
        assert_eq!(row.state.events[4].display_message, "Task restarting in 5ns");
        assert_eq!((row.state.restarts, row.state.last_restart_ns, row.state.started_at_ns), (1, 10, 15));
    }

    #[test]
    fn a_killed_task_has_not_failed() {
        let restart = RestartPolicy::default();
        let mut row = begun();
        row.kill(&KillReason::Stopped, 5_000_000_000, 4);
        row.kill(&KillReason::Stopped, 5_000_000_000, 5);
        assert_eq!(row.phase, Phase::Running);
        let exit = ExitResult { exit_code: 130, signal: 2, ..ExitResult::default() };
        row.exited(&exit, &policy(&restart), 6);
        assert_eq!(kinds(&row)[3..], ["Killing", "Terminated", "Killed"]);
        assert_eq!(row.state.events[3].display_message, "Sent interrupt. Waiting 5s before force killing");
        assert_eq!(row.state.events[4].display_message, "Exit Code: 130, Signal: 2");
        assert!(!row.state.failed && row.phase == Phase::Dead);
    }

    #[test]
    fn a_task_that_never_ran_dies_at_once() {
        let mut row = TaskRow::default();
        row.kill(&KillReason::SiblingFailed("a".into()), 1, 4);
        assert_eq!(kinds(&row), ["Sibling Task Failed", "Killing"]);
        assert_eq!(row.phase, Phase::Dead);
    }

    #[test]
    fn a_start_that_cannot_succeed_is_not_repeated() {
        let restart = RestartPolicy { attempts: 3, interval_ns: 60, ..Default::default() };
        let mut row = TaskRow::default();
        row.intend();
        row.not_started(event::driver_failure(9, "no such thing"), false, &policy(&restart), 9);
        assert_eq!(kinds(&row), ["Driver Failure", "Not Restarting"]);
        assert!(row.state.failed);
    }
}
