//! Jobs by status, and the summary of each task group.

use model::job::JobStatus;
use runtime::metrics::{Scrape, job_labels};
use state::State;

/// Maximum number of task groups with summary metrics: 70,000 series, about 8 MB of text.
const GROUPS_MAX: usize = 10_000;

pub(super) fn statuses(state: &State, scrape: &mut Scrape) {
    let host = scrape.labels([]);
    for status in [JobStatus::Pending, JobStatus::Running, JobStatus::Dead] {
        let count = state.jobs().filter(|(_, job, _)| job.status == status).count();
        scrape.gauge(&format!("nomad.nomad.job_status.{}", status.as_str()), &host, count as f64);
    }
}

/// Dead jobs come last, so that the limit leaves them out first.
pub(super) fn summaries(state: &State, scrape: &mut Scrape) {
    let dispatched = !scrape.settings().without_dispatched_jobs;
    let jobs = |dead| state.jobs().filter(move |(_, job, _)| (job.status == JobStatus::Dead) == dead);
    let wanted = jobs(false).chain(jobs(true)).filter(|(_, job, _)| dispatched || !job.dispatched);
    let groups = wanted.flat_map(|(_, job, summary)| summary.groups.iter().map(move |group| (job, group)));
    for (number, (job, (group, counts))) in groups.enumerate() {
        let series = [
            ("nomad.nomad.job_summary.queued", counts.queued),
            ("nomad.nomad.job_summary.starting", counts.starting),
            ("nomad.nomad.job_summary.running", counts.running),
            ("nomad.nomad.job_summary.complete", counts.complete),
            ("nomad.nomad.job_summary.failed", counts.failed),
            ("nomad.nomad.job_summary.lost", counts.lost),
            ("nomad.nomad.job_summary.unknown", counts.unknown),
        ];
        if number >= GROUPS_MAX {
            scrape.leave_out(series.len());
            continue;
        }
        let mut labels = job_labels(&job.namespace, &job.id, &job.parent_id);
        labels.push(("task_group", group));
        let labels = scrape.labels(labels);
        for (name, count) in series {
            scrape.gauge(name, &labels, count as f64);
        }
    }
}
