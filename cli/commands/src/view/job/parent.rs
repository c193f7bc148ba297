//! Periodic and parameterized jobs: their parameters and their children.

use crate::console::Console;
use crate::output;
use api::job::Job;
use api::jobs::{JobStub, JobSummary};
use model::job::PayloadRule;
use sorting::SliceOrder;

/// The next periodic launch, if any, as absolute and relative time.
pub fn next_launch(job: &Job, now_ns: i64) -> Option<String> {
    let periodic =
        job.periodic.as_ref().filter(|periodic| periodic.is_enabled() && !job.stop.unwrap_or(false))?;
    periodic.schedule()?.next(now_ns).map(|next| launch_at(next, now_ns))
}

/// Formats a launch time for monitors and plans.
pub fn launch_at(next_ns: i64, now_ns: i64) -> String {
    const SECOND_NS: i64 = 1_000_000_000;
    let rest = next_ns.saturating_sub(now_ns);
    let seconds = rest.saturating_add(SECOND_NS / 2) / SECOND_NS;
    let span = model::go_duration::format(seconds.saturating_mul(SECOND_NS));
    format!("{} ({span} from now)", output::absolute(next_ns))
}

/// The sections of a job that launches others.
pub fn sections(
    console: Console,
    job: &Job,
    summary: Option<&JobSummary>,
    children: Option<&[JobStub]>,
) -> String {
    let (counts, launched) = if job.parameterized_job.is_some() {
        ("Parameterized Job Summary", "Dispatched Jobs")
    } else {
        ("Children Job Summary", "Previously Launched Jobs")
    };
    let mut parts = Vec::new();
    if let Some(asked) = &job.parameterized_job {
        let payload = if asked.payload == PayloadRule::Unset { "optional" } else { asked.payload.as_str() };
        let names = |names: &[String]| names.join(", ");
        let mut pairs = vec![
            ("Payload", payload.to_owned()),
            ("Required Metadata", names(&asked.meta_required)),
            ("Optional Metadata", names(&asked.meta_optional)),
        ];
        pairs.extend(asked.max_running.map(|most| ("Max Running", most.to_string())));
        parts.push(format!("{}\n{}", console.heading("Parameterized Job"), output::key_values(&pairs)));
    }
    if let Some(summary) = summary {
        let own = summary.children.clone().unwrap_or_default();
        let rows = [
            ["Pending", "Running", "Dead"].map(str::to_owned),
            [own.pending, own.running, own.dead].map(|count| count.to_string()),
        ];
        parts.push(format!("{}\n{}", console.heading(counts), output::list(&rows)));
    }
    let Some(children) = children else {
        parts.push("The token may not list the jobs that this one has launched".to_owned());
        return parts.join("\n\n");
    };
    let table = if children.is_empty() {
        match job.parameterized_job {
            Some(_) => "No dispatched instances of parameterized job found".to_owned(),
            None => "No instances of periodic job found".to_owned(),
        }
    } else {
        format!("{}\n{}", console.heading(launched), table(children))
    };
    parts.push(table);
    parts.join("\n\n")
}

/// The children. Those in the queue come last, in its order, and only they add a column.
fn table(children: &[JobStub]) -> String {
    let mut children: Vec<_> = children.iter().collect();
    children.order_by_key(|child| child.queue_position);
    let columns = if children.iter().any(|child| child.queue_position.is_some()) { 3 } else { 2 };
    let row = |child: &JobStub| {
        let place = child.queue_position.map(|place| place.to_string()).unwrap_or_default();
        [child.id.clone(), super::status(child.status.as_str(), child.stop), place]
    };
    let rows = std::iter::once(["ID", "Status", "Queue Position"].map(str::to_owned))
        .chain(children.into_iter().map(row));
    output::list(&rows.map(|row| row[..columns].to_vec()).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn job(value: serde_json::Value) -> Job {
        api::json::from_value(&value).unwrap()
    }

    #[test]
    fn children_are_listed_after_the_parameters() {
        let summary: JobSummary =
            api::json::from_value(&json!({"Children": {"Pending": 0, "Running": 2, "Dead": 1}})).unwrap();
        let child = JobStub { id: "e/dispatch-1".to_owned(), status: "running".into(), ..JobStub::default() };
        let parameterized =
            job(json!({"ParameterizedJob": {"Payload": "required", "MetaRequired": ["foo", "bar"]}}));
        assert_eq!(
            sections(Console::plain(), &parameterized, Some(&summary), Some(&[child])),
            "Parameterized Job\nPayload           = required\nRequired Metadata = foo, bar\n\
             Optional Metadata = <none>\n\nParameterized Job Summary\nPending  Running  Dead\n0        2        1\n\n\
             Dispatched Jobs\nID            Status\ne/dispatch-1  running"
        );
        let periodic = job(json!({"Periodic": {"Spec": "0 0 1 1 *"}}));
        assert_eq!(
            sections(Console::plain(), &periodic, Some(&summary), Some(&[])),
            "Children Job Summary\nPending  Running  Dead\n0        2        1\n\nNo instances of periodic job found"
        );
    }

    #[test]
    fn the_next_launch_has_absolute_and_relative_time() {
        // 2026-11-21T01:20:51Z
        let now = 1_795_224_051_000_000_000;
        let periodic = |enabled: bool| {
            job(json!({"Periodic": {"Enabled": enabled, "Specs": ["0 0 1 1 *"], "TimeZone": "UTC"}}))
        };
        let text = next_launch(&periodic(true), now).unwrap();
        assert!(text.ends_with(" (982h39m9s from now)"), "{text}");
        assert_eq!(next_launch(&periodic(false), now), None);
        assert_eq!(next_launch(&job(json!({})), now), None);
    }
}
