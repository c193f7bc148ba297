//! NodeHeals, the things of a group, and how a story has to end.

use model::{ClientStatus, TaskRunState};

use super::super::history::{Fact, MS, Process};
use super::super::invent::Step;
use super::super::job::GROUP_SERVICE;
use super::{Checker, SLACK_NS, lists};

/// How long a node may take to notice a full disk, and to go on after it.
const NOTICES_NS: i64 = 3_000 * MS;
const HEALS_NS: i64 = 10_000 * MS;

impl<'a> Checker<'a> {
    pub(super) fn node_heals(&mut self) {
        for (now, fact) in &self.history.facts {
            let since = now - NOTICES_NS;
            let was_freed = !self.steps(since..*now, |step| step == Step::DiskFull(false)).is_empty();
            let is_long_full = self.is_full(since..since) && !was_freed;
            match fact {
                Fact::Trouble(why) if why.is_empty() && is_long_full => {
                    self.broken("NodeHeals: the node hides a full disk", "", *now);
                }
                Fact::Trouble(why) if !why.is_empty() && !self.is_full(now - HEALS_NS..*now) => {
                    self.broken("NodeHeals: the node does not go on", why, *now);
                }
                // An allocation that is to end does not wait for the disk, and neither does a poststop task.
                Fact::Refused { alloc, task, why } => {
                    let mut reports = self.reports(*alloc).take_while(|(time_ns, _)| time_ns <= now);
                    let sibling_ends_it = reports.any(|(_, update)| {
                        update.task_states.iter().any(|(name, state)| {
                            let is_ended_leader =
                                self.group.task(name).is_leader && state.state == TaskRunState::Dead;
                            name != task && (state.failed || is_ended_leader)
                        })
                    });
                    let ends = self.group.task(task).hook == "poststop"
                        || sibling_ends_it
                        || !self.told_to_stop(*alloc, 0..*now).is_empty();
                    if is_long_full && !ends || !self.is_full(*now..*now) {
                        self.broken("NodeHeals: a start that cannot succeed uses up an attempt", why, *now);
                    }
                }
                _ => {}
            }
        }
    }

    pub(super) fn prestart_finds_the_service(&mut self, own: &'a Process) {
        let now = own.started_ns + SLACK_NS;
        let is_disturbed = |fact: &Fact| match fact {
            Fact::Step(step, newest) => *step != Step::Update || *newest >= own.alloc,
            _ => false,
        };
        let is_listed =
            self.reports(own.alloc).any(|(time, update)| time < now && lists(update, GROUP_SERVICE));
        if self.group.task(own.task).hook == "prestart"
            && !is_listed
            && self.times(0..now, is_disturbed).is_empty()
        {
            self.broken("A group's service is missing during prestart", own.task, now);
        }
    }

    pub(super) fn check_restarts_the_group(&mut self) {
        for own in self.history.processes.iter().filter(|process| process.task == "main") {
            let by_check = |task: &str| {
                let states = self.reports(own.alloc).filter_map(|(_, update)| update.task_states.get(task));
                let events = states.flat_map(|state| &state.events);
                let events = events.filter(|event| event.display_message.starts_with("healthcheck"));
                Vec::from_iter(events.map(|event| event.time_ns))
            };
            let Some(now) = by_check("main").into_iter().find(|time| own.runs_at(*time)) else { continue };
            let is_settled = self.agent_runs(now..now + SLACK_NS)
                && self.told_to_stop(own.alloc, 0..now + SLACK_NS).is_empty();
            let is_spared = |other: &Process| {
                let runs = other.runs_at(now - SLACK_NS) && other.runs_at(now + SLACK_NS);
                runs && !by_check(other.task).iter().any(|time| other.runs_at(*time))
            };
            if is_settled && now < self.purge(own.alloc) && self.siblings(own).any(is_spared) {
                self.broken("A group's check restarts only one task", own.task, now);
            }
            if self.steps(0..now, |step| step == Step::CheckFails(true)).is_empty() {
                self.broken("A group's check restarts a task within its grace", own.task, now);
            }
        }
    }

    pub(super) fn story_ends_well(&mut self) {
        let time_of = |is: fn(&Fact) -> bool| self.times(0..i64::MAX, is)[0];
        let (settled, over) =
            (time_of(|fact| matches!(fact, Fact::Settled)), time_of(|fact| matches!(fact, Fact::Over)));
        if let Some(own) = self.history.processes.iter().find(|process| process.runs_at(over)) {
            self.broken("StopAlwaysWorks: a process outlasts its allocation", own.task, over);
        }
        let placed = self.steps(0..settled, |step| step == Step::Update).len() as u64;
        for alloc in (1..=placed).filter(|alloc| self.purge(*alloc) > over).collect::<Vec<_>>() {
            let last =
                |before| self.reports(alloc).rfind(|(time, _)| *time < before).map(|(_, update)| update);
            let runs = |task: &str| {
                self.history
                    .processes
                    .iter()
                    .any(|process| process.alloc == alloc && process.task == task && process.runs_at(settled))
            };
            let is_whole = last(settled).is_some_and(|update| {
                let lasting = self.group.tasks.iter().filter(|task| task.runs_ms.is_none());
                let are_up = lasting.clone().all(|task| runs(task.name) && lists(update, task.name));
                let none_waits = update.task_states.iter().all(|(name, state)| {
                    state.state != TaskRunState::Pending || self.group.task(name).hook == "poststop"
                });
                update.client_status.terminal()
                    || update.client_status == ClientStatus::Running
                        && are_up
                        && none_waits
                        && lists(update, GROUP_SERVICE)
            });
            let has_ended = last(over).is_some_and(|update| update.client_status.terminal());
            if !is_whole {
                self.broken("NodeHeals: an allocation neither runs nor ends", &alloc.to_string(), settled);
            }
            if !has_ended {
                self.broken(
                    "StopAlwaysWorks: the end of an allocation is not reported",
                    &alloc.to_string(),
                    over,
                );
            }
        }
    }
}
