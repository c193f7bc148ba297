//! Monitors a batch job until it has ended, through routes that Nomad has too.

use super::PAUSE;
use crate::console::{Console, Failure};
use crate::http::{ApiClient, path_segment};
use crate::output::monitor_line;
use api::allocations::AllocStub;
use api::job::Job;
use sorting::Inserted;
use std::collections::BTreeSet;

/// Exit status when an allocation has failed, is lost, or was stopped before its work was done.
const ALLOC_FAILURE: u8 = 2;

/// Returns the exit status.
///
/// # Errors
/// The job cannot be read, or was stopped.
pub async fn watch(client: &ApiClient, console: Console, id: &str) -> Result<u8, Failure> {
    let (client, path) = (client.patient(true), format!("/v1/job/{}", path_segment(id)));
    let say = |text: String| console.line(monitor_line(runtime::Clock::system().now_ns(), true, &text));
    let failed = |error| Failure::because(&format!("Error monitoring job {id:?}"), &error);
    say(format!("Monitoring job {id:?}"));
    loop {
        let (job, _) = client.get_typed::<Job>(&path, &[]).await.map_err(failed)?;
        if job.stop == Some(true) {
            return Err(Failure::new(format!("Job {id:?} was stopped")));
        }
        if job.status.as_deref() == Some("dead") {
            break;
        }
        tokio::time::sleep(PAUSE).await;
    }
    let (allocs, _) =
        client.get_typed::<Vec<AllocStub>>(&format!("{path}/allocations"), &[]).await.map_err(failed)?;
    let failures = failures(&allocs);
    say(format!("Job {id:?} has ended; {failures} of its {} allocations failed", allocs.len()));
    Ok(if failures > 0 { ALLOC_FAILURE } else { 0 })
}

/// A stopped allocation is `complete` too. It counts unless another has done its work.
fn failures(allocs: &[AllocStub]) -> usize {
    let is_done = |alloc: &&AllocStub| alloc.client_status == "complete" && alloc.desired_status == "run";
    let done: BTreeSet<_> = allocs.iter().filter(is_done).map(work).inserted();
    let has_failed = |alloc: &&AllocStub| {
        matches!(alloc.client_status.as_str(), "failed" | "lost") || !done.contains(&work(alloc))
    };
    allocs.iter().filter(has_failed).count()
}

/// What an allocation shares with its replacements. A sysbatch job has the same names on every node.
fn work(alloc: &AllocStub) -> (&str, Option<&str>) {
    (&alloc.name, (alloc.job_type == "sysbatch").then_some(alloc.node_id.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stopped_work_counts_as_failed_unless_a_replacement_has_done_it() {
        let complete = |name: &str, desired: &str| AllocStub {
            name: name.to_owned(),
            client_status: "complete".to_owned(),
            desired_status: desired.to_owned(),
            ..AllocStub::default()
        };
        assert_eq!(failures(&[complete("a", "stop"), complete("a", "run")]), 0);
        assert_eq!(failures(&[complete("a", "stop"), complete("b", "run")]), 1);
        let on = |node: &str, desired| AllocStub {
            job_type: "sysbatch".to_owned(),
            node_id: node.to_owned(),
            ..complete("a", desired)
        };
        assert_eq!(failures(&[on("n1", "stop"), on("n2", "run")]), 1);
    }
}
