//! Names the children of a periodic or parameterized job that have failed.

use model::condition::ConditionKind;
use model::{Job, JobStatus};
use sorting::SliceOrder;
use state::State;

use super::wording::counted;
use super::{Health, Notice, Outlook, halted};

/// Number of children whose failures are told.
const TOLD_MAX: usize = 5;

/// The newest come first. A child that was stopped, acknowledged or followed by a good run is left out.
pub(super) fn failed_children(state: &State, parent: &Job) -> Vec<Notice> {
    if !parent.launches_children() {
        return Vec::new();
    }
    let prefix = format!("{}/", parent.id);
    let children = state.jobs_with_prefix(&parent.namespace, &prefix).filter(|(child, summary)| {
        child.parent_id == parent.id
            && child.status == JobStatus::Dead
            && summary.groups.values().any(|group| group.failed + group.lost > 0)
            && matches!(
                Health::of(state, child, summary),
                Health::Needs(ConditionKind::Failed | ConditionKind::Degraded)
            )
    });
    let mut failed = Vec::from_iter(children.map(|(child, _)| child));
    failed.order_by_key(|child| std::cmp::Reverse(child.create_index));
    let mut texts = Vec::from_iter(failed.iter().take(TOLD_MAX).map(|child| {
        let cause = halted(state, child).map(|cause| format!(" {cause}"));
        format!("The child {} has failed.{}", child.id, cause.unwrap_or_default())
    }));
    if failed.len() > TOLD_MAX {
        texts.push(format!("So did {} before those.", counted(failed.len() - TOLD_MAX, "run")));
    }
    texts.into_iter().map(|text| Notice::new("child", Outlook::Note, text)).collect()
}
