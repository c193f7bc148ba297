//! `import -check`: what in a running Nomad would not work on Drover, and what depends on Nomad itself. It only reads,
//! and needs no Drover.
//!
//! Agents and jobs are judged by the code that would load and run them, so a feature that is added leaves the report
//! without a change here.

mod agents;
mod certificates;
mod closed;
mod defaults;
mod dependents;
mod jobs;
mod leftovers;
mod nodes;
mod peers;
mod settings;
mod shown;
mod stored;
pub(crate) mod upgrade;
mod verdict;

use commands::console::Console;
use config::Config;
use serde_json::Value;

use super::cluster::Cluster;
use super::{Error, SOURCE_PREFIX, connect};
pub(crate) use certificates::REFUSED as REFUSED_CERTIFICATES;
use verdict::{Finding, Verdict};

/// Requests to the servers at a time. Nomad allows an address 100 connections by default.
const AT_ONCE: usize = 16;

/// Finds the errors in a configuration's `plugin` blocks, and in other values that only the agent's program reads.
pub type ClientErrors = fn(&Config) -> Vec<String>;

/// Prints its progress, and returns what it has found.
///
/// # Errors
/// When nothing at the address answers as Nomad does. All later failures are part of the verdict.
pub(crate) async fn run(
    nomad: &Cluster,
    client_errors: ClientErrors,
    console: Console,
) -> Result<Verdict, Error> {
    let regions: Vec<String> = nomad.get("/v1/regions", &[]).await?;
    let mut verdict = Verdict::default();
    let has_acls = connect::has_acls(nomad, &format!("{SOURCE_PREFIX}TOKEN")).await;
    if let Err(error) = &has_acls {
        let why = "Nomad leaves out of its lists what another token may not see";
        verdict.add("cluster", "", [Finding::unread(format!("{error}; {why}"))]);
    }
    console.error("==> Reading the nodes");
    let nodes = nodes::read(nomad, &mut verdict).await;
    console.error("==> Reading the agents' configurations");
    let ports = agents::check(nomad, &nodes, client_errors, &mut verdict).await;
    console.error("==> Reading the jobs");
    jobs::check(nomad, &ports, has_acls.unwrap_or(true), &mut verdict).await;
    console.error("==> Reading the variables and auth methods");
    stored::variables(nomad, &ports, &mut verdict).await;
    stored::auth_methods(nomad, &ports, &mut verdict).await;
    if regions.len() > 1 {
        let all = regions.join(", ");
        let text = format!("this check covers one of the regions {all}; run it with an address in each");
        verdict.add("cluster", "", [Finding::differs(text)]);
    }
    Ok(verdict)
}

/// Without ACLs there are no teams, so the scheduler's configuration does not matter.
async fn evictions(cluster: &Cluster, has_acls: bool) -> Result<closed::Evictions, Error> {
    if !has_acls {
        return Ok(closed::Evictions::default());
    }
    let mut shown: Value = cluster.get("/v1/operator/scheduler/configuration", &[]).await?;
    Ok(closed::Evictions { config: shown["SchedulerConfig"]["PreemptionConfig"].take() })
}

/// A string of an answer; empty if it is missing.
fn string(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Says that a request has failed, and what to do.
fn failed(error: &Error) -> Finding {
    Finding::unread(match error.status() {
        Some(403) => format!("the token may not read it; put a management token into {SOURCE_PREFIX}TOKEN"),
        _ => format!("{error}; run the check again when Nomad answers"),
    })
}
