//! `operator snapshot status`: display what the last restore has found on the nodes.

use std::time::Duration;

use super::PATH;
use api::snapshot::RestoreStatus;
use commands::args::{Format, General};
use commands::command::shared::{print_raw, raw};
use commands::console::{Console, Failure, client};
use commands::definition::{Arity, Command};
use commands::http::ApiClient;
use commands::{flags, output};

/// A restore looks this often whether the nodes have reported, at most [`LOOKS_MAX`] times.
const LOOK_EVERY: Duration = Duration::from_millis(200);
const LOOKS_MAX: usize = 30;
const NAMES_MAX: usize = 10;

flags! {
    #[derive(Debug)]
    struct SnapshotStatus {
        general: General,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display what the last restore has found on the nodes", run)
        .usage("[options]")
        .example("-json")
        .arity(Arity::none())
}

async fn run(args: &SnapshotStatus, console: Console) -> Result<u8, Failure> {
    let (raw, status) = (raw(&args.format)?, read(&client(&args.general)?).await?);
    if let Some(raw) = &raw {
        return print_raw(console, raw, &serde_json::json!(status));
    }
    console.line(text(&status));
    Ok(0)
}

/// What a restore prints at its end. The restore may have removed its own token, and then cannot read the status.
pub(super) async fn after_restore(client: &ApiClient) -> String {
    let mut found = String::new();
    for _ in 0..LOOKS_MAX {
        let Ok(status) = read(client).await else { break };
        if status.restored_at.is_none() {
            return "The cluster's feature level is below 5, so the nodes stop what the backup lacks."
                .to_owned();
        }
        found = text(&status) + "\n\n";
        if status.awaited_nodes.is_empty() {
            break;
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
    found + "`drover operator snapshot status` shows what the nodes report from here on."
}

async fn read(client: &ApiClient) -> Result<RestoreStatus, Failure> {
    let answer = client.get_typed(&format!("{PATH}/status"), &[]).await;
    answer
        .map(|(status, _)| status)
        .map_err(|error| Failure::new(format!("Error reading the status of the restore: {error}")))
}

fn text(status: &RestoreStatus) -> String {
    let Some(time) = &status.restored_at else { return "No backup has been restored.".to_owned() };
    let mut text = output::key_values(&[
        ("Restored At", time.clone()),
        ("Scheduling", if status.waiting { "waits for the nodes" } else { "goes on" }.to_owned()),
        ("Awaited Nodes", names(&status.awaited_nodes)),
        ("Missed Nodes", names(&status.missed_nodes)),
        ("Awaited Plugins", names(&status.awaited_plugins)),
        ("Allocations Taken Over", status.taken_over.to_string()),
        ("Allocations Stopped", status.stopped_count.to_string()),
    ]);
    if !status.kept.is_empty() {
        let mut rows = vec![["Namespace", "Job", "Version"].map(str::to_owned)];
        rows.extend(
            status.kept.iter().cloned().map(|kept| [kept.namespace, kept.job_id, kept.version.to_string()]),
        );
        text += "\n\nThese versions are newer than the backup. Each stays until you run, revert or stop its job.\n";
        text += &output::list(&rows);
    }
    if !status.waiting_jobs.is_empty() {
        let mut rows = vec![["Namespace", "Job"].map(str::to_owned)];
        rows.extend(status.waiting_jobs.iter().cloned().map(|job| [job.namespace, job.job_id]));
        text += "\n\nThese jobs have data, and wait for a node that has not reported. `drover job explain` has your choices.\n";
        text += &output::list(&rows);
    }
    if !status.stopped.is_empty() {
        let mut rows = vec![["ID", "Namespace", "Name", "Node"].map(str::to_owned)];
        for own in status.stopped.iter().cloned() {
            rows.push([
                output::id(&own.alloc_id, false).to_owned(),
                own.namespace,
                own.alloc_name,
                own.node_name,
            ]);
        }
        text += "\n\nThe backup has no place for these allocations, so they are stopped.\n";
        text += &output::list(&rows);
    }
    text
}

fn names(all: &[String]) -> String {
    match all.split_at(all.len().min(NAMES_MAX)) {
        (first, []) => first.join(", "),
        (first, rest) => format!("{} and {} more", first.join(", "), rest.len()),
    }
}
