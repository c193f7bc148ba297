//! What a modelled agent does about a template with `change_mode = "rolling"`.

use model::TaskRunState;
use model::alloc::RestartReport;

use super::{Phase, Process};
use crate::SECOND_NS;
use crate::job::{HEALTHY_DEADLINE_NS, MIN_HEALTHY_NS};
use crate::pacing::Secret;

#[derive(Clone, Default)]
pub(super) struct Turns {
    /// The secret in the task's file.
    pub(super) rendered: Secret,
    /// The secret that the task read at its start.
    pub(super) in_use: Secret,
    pub(super) report: Option<RestartReport>,
    /// The change that is being judged, and since when, ns.
    judging: Option<(u64, i64)>,
}

impl Process {
    pub(crate) fn render(&mut self, secret: Secret) {
        if !self.alloc.job.task_groups[0].has_rolling_templates()
            || secret.number == self.turns.rendered.number
        {
            return;
        }
        self.turns.rendered = secret;
        if matches!(self.phase, Phase::Running(_)) {
            self.turns.report.get_or_insert_default().wanted = secret.number;
            self.unreported = true;
        }
    }

    pub(crate) fn take_turn(&mut self, now_ns: i64, node: &str, has_driver: bool) {
        let (mut report, granted) = (self.turns.report.unwrap_or_default(), self.alloc.restart().granted);
        let Some((change, since_ns)) = self.turns.judging else {
            if granted > report.judged && matches!(self.phase, Phase::Running(_)) {
                report.wanted = report.wanted.max(granted);
                (self.turns.report, self.turns.judging) = (Some(report), Some((report.wanted, now_ns)));
                if has_driver && self.turns.in_use.number != self.turns.rendered.number {
                    (self.phase, self.unreported) = (Phase::Waiting(now_ns + SECOND_NS), true);
                    self.task.state = TaskRunState::Pending;
                }
            }
            return;
        };
        let healthy = has_driver && self.answers(node) && now_ns >= self.task.started_at_ns + MIN_HEALTHY_NS;
        if healthy || now_ns >= since_ns + HEALTHY_DEADLINE_NS {
            self.turns.report = Some(RestartReport { judged: change, healthy, ..report });
            (self.turns.judging, self.unreported) = (None, true);
        }
    }
}
