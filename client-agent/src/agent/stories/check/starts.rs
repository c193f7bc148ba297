//! What has to hold when a process starts: NoStaleStart, the order of OrderHolds, and DataFollows.

use super::super::history::{Fact, Process};
use super::super::invent::{Step, Task};
use super::Checker;

impl<'a> Checker<'a> {
    pub(super) fn start_is_wanted(&mut self, own: &'a Process) {
        let (now, boot) = (own.started_ns, self.boot(own.started_ns));
        let first_word = self.times(boot..now, |fact| matches!(fact, Fact::Told { .. })).first().copied();
        let is_poststop = self.group.task(own.task).hook == "poststop";
        if first_word
            .is_none_or(|time| !is_poststop && !self.told_to_stop(own.alloc, time..time + 1).is_empty())
        {
            self.broken(
                "NoStaleStart: a task starts after a reboot without the servers' word",
                own.task,
                now,
            );
        }
        let is_end = |fact: &Fact| {
            matches!(fact, Fact::Report { alloc, update, arrives: true }
                if *alloc == own.alloc && update.client_status.terminal())
        };
        if !self.times(0..now, is_end).is_empty() {
            self.broken("NoStaleStart: a task starts after its allocation's end was reported", own.task, now);
        }
        let is_double = |other: &Process| match other.alloc == own.alloc {
            true => other.task == own.task && other.started_ns != now,
            false => self.purge(other.alloc.min(own.alloc)) > now,
        };
        if self.history.processes.iter().any(|other| other.runs_at(now) && is_double(other)) {
            self.broken("NoDoubles: a task starts beside itself or beside a predecessor", own.task, now);
        }
    }

    pub(super) fn start_is_in_order(&mut self, own: &'a Process) {
        let (task, now, boot) = (self.group.task(own.task), own.started_ns, self.boot(own.started_ns));
        let earlier =
            |name| self.siblings(own).filter(move |other| other.task == name && other.started_ns < now);
        let has_succeeded =
            |name| earlier(name).any(|other| other.ends_ns <= now && other.exit_code == Some(0));
        let has_begun = |other: &Task| match other.hook == "prestart" && !other.is_sidecar {
            // One that was told to restart or to stop may end in any way.
            true => {
                has_succeeded(other.name) || earlier(other.name).any(|process| process.signalled_ns.is_some())
            }
            false => {
                earlier(other.name).any(|other| other.started_ns > boot)
                    || other.runs_ms.is_some() && has_succeeded(other.name)
            }
        };
        let awaited = |other: &&Task| matches!((task.hook, other.hook), ("", "prestart") | ("poststart", ""));
        let is_early = match task.hook {
            "poststop" => self.siblings(own).any(|other| other.runs_at(now)),
            _ => !self.group.tasks.iter().filter(awaited).all(has_begun),
        };
        let may_repeat = !self
            .steps(0..now, |step| {
                matches!(
                    step,
                    Step::Restart(_) | Step::RestartAll | Step::ChangeVariable | Step::CheckFails(true)
                )
            })
            .is_empty();
        let is_repeated = task.runs_ms.is_some() && has_succeeded(own.task);
        let overtakes =
            earlier(own.task).last().is_some_and(|old| !self.outlasts_restart(old, now).is_empty());
        if is_early {
            self.broken("OrderHolds: a task starts before those that it has to wait for", own.task, now);
        }
        if overtakes {
            self.broken("OrderHolds: a restart starts a task before the others have ended", own.task, now);
        }
        if is_repeated && !may_repeat {
            self.broken("OrderHolds: a task that has succeeded runs again", own.task, now);
        }
    }

    pub(super) fn start_finds_the_data(&mut self, own: &'a Process) {
        let is_handed_on =
            |other: &&Process| other.alloc < own.alloc && self.purge(other.alloc) > own.started_ns;
        let mut earlier = self.history.processes.iter().filter(is_handed_on);
        if self.group.is_sticky && earlier.any(|other| !own.found.contains(&other.alloc)) {
            self.broken("DataFollows: the data of a predecessor is missing", own.task, own.started_ns);
        }
    }
}
