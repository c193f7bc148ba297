//! Converts a stored job summary to its API form. It lives here because `api` does not depend on `state`.

use api::jobs::{Children, GroupSummary, JobSummary};
use sorting::Inserted;

pub fn summary_of(job: &model::Job, summary: &state::JobSummary) -> JobSummary {
    let convert = |counts: &state::table::jobs::GroupSummary| GroupSummary {
        queued: counts.queued,
        complete: counts.complete,
        failed: counts.failed,
        running: counts.running,
        starting: counts.starting,
        lost: counts.lost,
        unknown: counts.unknown,
    };
    JobSummary {
        job_id: job.id.clone(),
        namespace: job.namespace.clone(),
        summary: summary.groups.iter().map(|(group, counts)| (group.clone(), convert(counts))).inserted(),
        children: (!summary.childless).then_some(Children {
            pending: summary.children.pending,
            running: summary.children.running,
            dead: summary.children.dead,
        }),
        create_index: summary.create_index,
        modify_index: summary.modify_index,
    }
}
