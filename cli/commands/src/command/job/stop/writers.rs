//! Waits until the tasks of a stopped job have left its volumes, because the next command often copies their files.

use std::time::{Duration, Instant};

use api::allocations::AllocStub;
use model::{ClientStatus, DesiredStatus};

use crate::console::{Console, Failure};
use crate::http::ApiClient;
use crate::output::visible;

const PAUSE: Duration = Duration::from_millis(200);
/// Far above the usual `shutdown_delay` and `kill_timeout`. A node that lacks the driver would never end the task.
const LIMIT: Duration = Duration::from_secs(600);

/// `path` is the job's. False too if the token may stop the job, but not read it.
pub(super) async fn has_volumes(client: &ApiClient, path: &str) -> bool {
    let job = client.get_typed::<api::job::Job>(path, &[]).await;
    job.is_ok_and(|(job, _)| job.task_groups.iter().flatten().any(|group| !group.volumes.is_empty()))
}

pub(super) async fn until_ended(client: &ApiClient, console: Console, path: &str) -> Result<(), Failure> {
    let (client, path, began) = (client.patient(true), format!("{path}/allocations"), Instant::now());
    let mut awaited = Vec::new();
    loop {
        let read = client.get_typed::<Vec<AllocStub>>(&path, &[]).await;
        let (mut allocs, _) = read.map_err(|error| Failure::because("Error fetching allocations", &error))?;
        // Another user may start the job again meanwhile.
        allocs.retain(|alloc| alloc.desired_status != DesiredStatus::Run);
        let is_ending = |alloc: &&AllocStub| {
            matches!(alloc.client_status.known(), Some(ClientStatus::Pending | ClientStatus::Running))
        };
        let Some(ending) = allocs.iter().find(is_ending) else {
            warn_of_silent_nodes(console, &allocs, &awaited);
            return Ok(());
        };
        if began.elapsed() > LIMIT {
            let (name, node) = (visible(&ending.name), visible(&ending.node_name));
            return Err(Failure::new(format!("The job is stopped, but {name} still runs on {node}.")));
        }
        if awaited.is_empty() {
            console.error("Waiting for the job's tasks to end, because it has volumes");
            awaited.extend(allocs.iter().filter(is_ending).map(|alloc| alloc.id.clone()));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

fn warn_of_silent_nodes(console: Console, allocs: &[AllocStub], awaited: &[String]) {
    let may_run = |alloc: &&AllocStub| {
        alloc.client_status == ClientStatus::Unknown
            || alloc.client_status == ClientStatus::Lost && awaited.contains(&alloc.id)
    };
    for alloc in allocs.iter().filter(may_run) {
        let (name, node) = (visible(&alloc.name), visible(&alloc.node_name));
        console.error(format!(
            "Warning: {node} does not respond, so {name} may run until it reaches a server again."
        ));
    }
}
