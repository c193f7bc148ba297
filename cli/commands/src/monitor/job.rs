//! Monitors a batch job until it has ended, through routes that Nomad has too.

use super::PAUSE;
use crate::console::{Console, Failure};
use crate::http::{ApiClient, path_segment};
use crate::output::monitor_line;
use api::allocations::AllocStub;
use api::job::Job;

/// Exit status when an allocation has failed or is lost.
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
    let failures =
        allocs.iter().filter(|alloc| matches!(alloc.client_status.as_str(), "failed" | "lost")).count();
    say(format!("Job {id:?} has ended; {failures} of its {} allocations failed", allocs.len()));
    Ok(if failures > 0 { ALLOC_FAILURE } else { 0 })
}
