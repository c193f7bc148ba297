//! NothingFailsInSilence on a node: the last report shows a lasting accident, and none after it was mended.

use model::service_registration::Health;

use super::super::history::{Fact, MS};
use super::super::invent::Step;
use super::Checker;

/// How long the agent may take to report. The leader needs the rest of the promised minute.
const TELLS_NS: i64 = 20_000 * MS;

impl Checker<'_> {
    pub(super) fn reports_tell_of_accidents(&mut self) {
        let is_look = |fact: &Fact| {
            matches!(fact, Fact::Settled | Fact::Step(Step::VariableGone(false) | Step::CheckFails(false), _))
        };
        for now in self.times(0..i64::MAX, is_look) {
            let since = now - TELLS_NS;
            if !self.agent_runs(since..now) || !self.steps(since..now, |_| true).is_empty() {
                continue;
            }
            let lasts = |accident: fn(bool) -> Step| {
                let mut steps = self.history.facts.iter().filter_map(|(time, fact)| match fact {
                    Fact::Step(step, _) if *time < now => Some(*step),
                    _ => None,
                });
                steps.rfind(|step| [accident(true), accident(false)].contains(step)) == Some(accident(true))
            };
            let (is_gone, fails, are_away) =
                (lasts(Step::VariableGone), lasts(Step::CheckFails), lasts(Step::ServersAway));
            for own in self.history.processes.iter().filter(|own| own.runs_at(now) && !are_away) {
                let Some((_, report)) = self.reports(own.alloc).rfind(|(time, _)| *time < now) else {
                    continue;
                };
                let is_staying = own.runs_at(since) && self.told_to_stop(own.alloc, 0..now).is_empty();
                let is_told =
                    report.task_states.get(own.task).is_some_and(|task| task.missing_data().is_some());
                if is_staying && is_told != (is_gone && self.watches_variable(own.task)) {
                    self.broken(
                        "NothingFailsInSilence: the report is wrong about a template's data",
                        own.task,
                        now,
                    );
                }
                let mut checks = report.services.iter().flatten().flat_map(|service| service.checks());
                if fails && now < self.purge(own.alloc) && checks.any(|check| check.health == Health::Passing)
                {
                    self.broken(
                        "NothingFailsInSilence: a failing check is reported as passing",
                        own.task,
                        now,
                    );
                }
            }
        }
    }

    /// A service's main task also watches for the tasks that run before and after it.
    fn watches_variable(&self, name: &str) -> bool {
        let mut brief = self.group.tasks.iter().filter(|task| !task.hook.is_empty() && !task.is_sidecar);
        self.group.task(name).has_template
            || name == "main" && !self.group.is_batch && brief.any(|task| task.has_template)
    }
}
