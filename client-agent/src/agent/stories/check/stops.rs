//! What has to hold when a process is stopped: the delays of OrderHolds, and StopAlwaysWorks.

use super::super::history::{Fact, MS, Process};
use super::super::invent::{Step, Task};
use super::super::job::GROUP_SERVICE;
use super::{Checker, SLACK_NS, lists};

/// The leader is stopped first, and sidecars last.
fn tier(task: Task) -> u8 {
    u8::from(!task.is_leader) + u8::from(task.is_sidecar)
}

impl<'a> Checker<'a> {
    pub(super) fn signal_follows_the_delays(&mut self, own: &'a Process) {
        let Some(now) = own.signalled_ns.filter(|now| *now < self.purge(own.alloc)) else { return };
        let rules = [
            (
                "OrderHolds: a task is signalled before its own delay has passed",
                own.task,
                self.group.task(own.task).delay_ms,
            ),
            (
                "OrderHolds: a task is signalled before the group's delay has passed",
                GROUP_SERVICE,
                self.group.delay_ms,
            ),
        ];
        for (rule, service, delay_ms) in rules.into_iter().filter(|(.., delay_ms)| *delay_ms > 0) {
            let since = now - delay_ms * MS + 10 * MS;
            let mut before = self.reports(own.alloc).filter(|(time, _)| *time < now).rev();
            // The last report that counts is the one in force at the beginning of the delay.
            let deciding = before.find(|(time, update)| lists(update, service) || *time <= since);
            if deciding.is_some_and(|(_, update)| lists(update, service)) {
                self.broken(rule, own.task, now);
            }
        }
    }

    pub(super) fn service_returns_with_the_task(&mut self, own: &'a Process) {
        let Some(since) = own.signalled_ns.filter(|_| self.group.delay_ms > 0) else { return };
        let next = self.siblings(own).find(|other| other.task == own.task && other.started_ns > since);
        // The agent waits for half a minute at most.
        let until = next.map_or(since, |next| next.started_ns.min(own.ends_ns + 25_000 * MS));
        let is_listed = self
            .reports(own.alloc)
            .any(|(time, update)| (since..until).contains(&time) && lists(update, GROUP_SERVICE));
        if is_listed && self.agent_runs(since..until) {
            self.broken("OrderHolds: a group's service returns before its task", own.task, until);
        }
    }

    pub(super) fn signal_is_in_order(&mut self, own: &'a Process) {
        let Some(now) = own.signalled_ns else { return };
        let restarts = |step| {
            matches!(
                step,
                Step::Restart(_) | Step::RestartAll | Step::ChangeVariable | Step::CheckFails(true)
            )
        };
        let is_earlier =
            |other: &Process| tier(self.group.task(other.task)) < tier(self.group.task(own.task));
        if self.steps(0..now, restarts).is_empty()
            && self.siblings(own).any(|other| other.runs_at(now) && is_earlier(other))
        {
            self.broken("OrderHolds: a task is stopped before those that may need it", own.task, now);
        }
        if self.outlasts_restart(own, now).into_iter().any(is_earlier) {
            self.broken("OrderHolds: a restart ends a task before those that may need it", own.task, now);
        }
    }

    /// The processes that ran when a restart of the whole group ended `own`, and still run `now`. There are none if
    /// `own` may have been restarted alone, or the agent may have lost what it had decided.
    pub(super) fn outlasts_restart(&self, own: &'a Process, now: i64) -> Vec<&'a Process> {
        let alone =
            |step| matches!(step, Step::Restart(Some(_)) | Step::ChangeVariable | Step::CheckFails(true));
        let together = |step| matches!(step, Step::Restart(None) | Step::RestartAll);
        let signalled =
            own.signalled_ns.filter(|_| self.steps(0..now + 1, alone).is_empty() && !self.is_full(0..now));
        let asked =
            signalled.and_then(|until| self.steps(own.started_ns..until + 1, together).first().copied());
        let outlasts =
            |other: &&Process| asked.is_some_and(|asked| other.started_ns < asked && other.runs_at(now));
        self.siblings(own).filter(outlasts).collect()
    }

    /// Each delay passes once, whatever becomes of the disk and of the agent.
    pub(super) fn stop_is_in_time(&mut self, own: &'a Process) {
        let (task, last) = (self.group.task(own.task), own.signalled_ns.unwrap_or(own.ends_ns));
        let orders = self.told_to_stop(own.alloc, self.boot(own.started_ns)..last);
        // An agent cannot hand on what it could not store, or had no time to.
        let lasts = |time: &i64| {
            let until =
                if self.is_full(*time - 3_000 * MS..last) { last } else { last.min(*time + SLACK_NS) };
            self.agent_runs(*time..until)
        };
        let Some(told) = orders.into_iter().find(lasts).filter(|_| task.hook != "poststop") else { return };
        let earlier = self.siblings(own).filter(|other| tier(self.group.task(other.task)) < tier(task));
        let turn = earlier.map(|other| other.ends_ns).filter(|end| *end > told).max().map_or(0, |end| {
            if self.agent_runs(end..end.saturating_add(SLACK_NS)) {
                end
            } else {
                end.max(self.agent_start(last))
            }
        });
        let due = (told + self.group.delay_ms * MS).max(turn).saturating_add(task.delay_ms * MS);
        let due = due.max(self.agent_start(last)).saturating_add(SLACK_NS);
        if last > due && self.agent_runs(due - SLACK_NS..due) {
            let rule = match self.is_full(told..due) {
                true => "StopAlwaysWorks: a signal waits for the disk",
                false => "OrderHolds: a delay passes more than once",
            };
            self.broken(rule, own.task, due);
        }
    }

    pub(super) fn end_is_reported(&mut self, own: &'a Process) {
        let during = own.ends_ns..own.ends_ns.saturating_add(SLACK_NS);
        let is_report = |fact: &Fact| matches!(fact, Fact::Report { alloc, .. } if *alloc == own.alloc);
        if during.end < self.purge(own.alloc)
            && self.agent_runs(during.clone())
            && self.times(during, is_report).is_empty()
        {
            self.broken("StopAlwaysWorks: the end of a process is not reported", own.task, own.ends_ns);
        }
    }
}
