//! All that the web interface lists under "Needs attention", from the same sources.

use std::collections::BTreeSet;

use runtime::metrics::{Scrape, job_labels};
use scheduler::explain::{Health, node_state, stalls};
use sorting::Inserted;
use state::State;

use super::SERIES_MAX;
use crate::App;

type Pairs<'a> = Vec<(&'a str, &'a str)>;

pub(super) fn collect(app: &App, state: &State, scrape: &mut Scrape) {
    let replication = app.leader.replication.lock().clone();
    let nodes = state.nodes().filter(|node| node_state(node) != "ready");
    let nodes: Vec<_> = nodes.map(|node| (node, node.id.text())).collect();
    let nodes = nodes
        .iter()
        .map(|(node, id)| vec![("node", node.name.as_str()), ("node_id", id), ("state", node_state(node))]);
    let counts = [
        ("job", each(scrape, "nomad.attention.job", jobs(app, state))),
        ("node", each(scrape, "nomad.attention.node", nodes.collect())),
        ("volume", each(scrape, "nomad.attention.volume", volumes(state))),
        ("servers", app.server_warnings().len()),
        ("backup", usize::from(!app.backup_failure().is_empty())),
        ("replication", usize::from(!replication.error.is_empty()) + replication.losing.len()),
    ];
    for (kind, count) in counts {
        scrape.gauge("nomad.attention.items", &scrape.labels([("kind", kind)]), count as f64);
    }
}

/// Adds a series for each of the first items, and returns the number of all.
fn each(scrape: &mut Scrape, name: &str, items: Vec<Pairs<'_>>) -> usize {
    let count = items.len();
    scrape.leave_out(count.saturating_sub(SERIES_MAX));
    for labels in items.into_iter().take(SERIES_MAX) {
        scrape.gauge(name, &scrape.labels(labels), 1.0);
    }
    count
}

/// Children come last, so that many failed runs hide no service.
fn jobs<'a>(app: &App, state: &'a State) -> Vec<Pairs<'a>> {
    let failed_elsewhere = app.leader.failed_elsewhere.lock().clone();
    let (mut jobs, mut children) = (Vec::new(), Vec::new());
    for (key, job, summary) in state.jobs() {
        let is_blocked = || {
            state.latest_deployment(key).is_some_and(|deployment| failed_elsewhere.contains(&deployment.id))
        };
        let health = match Health::of(state, job, summary) {
            Health::Deploying if is_blocked() => Health::Blocked,
            health if health.needs_attention() => health,
            _ => continue,
        };
        let mut labels = job_labels(&job.namespace, &job.id, &job.parent_id);
        labels.push(("state", health.word()));
        labels.extend(
            stalls(state, job).max_by_key(|notice| notice.outlook).map(|notice| ("stalled", notice.kind)),
        );
        if job.parent_id.is_empty() { &mut jobs } else { &mut children }.push(labels);
    }
    jobs.append(&mut children);
    jobs
}

fn volumes(state: &State) -> Vec<Pairs<'_>> {
    let used: BTreeSet<_> =
        state.claimed_volumes().chain(state.attachments().map(|(key, ..)| key)).inserted();
    let waiting = used.into_iter().filter(|key| state.waits_of(key).next().is_some());
    waiting.map(|key| vec![("namespace", key.namespace.as_str()), ("volume", key.id.as_str())]).collect()
}
