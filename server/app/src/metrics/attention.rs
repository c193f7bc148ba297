//! The series of what needs attention, and of the facts behind it.

use controllers::attention::{AllFindings, Attention};
use model::Job;
use model::condition::{Conditions, Subject, SubjectType};
use runtime::metrics::{Scrape, job_labels};
use scheduler::explain::{Findings, node_state};
use state::State;

use super::SERIES_MAX;
use crate::App;
use crate::attention::{Item, in_turns, node_warnings, waiting_volumes};

/// Marks a subject that is only listed for its good minute, so that no alert begins to fire for it.
const ENDING: &str = "nomad.attention.ending";

pub(super) fn collect(app: &App, state: &State, scrape: &mut Scrape) {
    let replication = app.leader.replication.lock().clone();
    let now_ns = app.clock.now_ns();
    let findings =
        Attention::present_findings(state, app.now()).unwrap_or_else(|| app.leader.findings.lock().clone());
    let of_job = |job: &Job| conditions(state, &findings, &Subject::Job(job.key()));
    let jobs = app.attention().jobs_needing_attention(state, |job, _| Some(of_job(job)?.kind));
    for (job, kind) in first(scrape, &jobs) {
        let mut labels = job_labels(&job.namespace, &job.id, &job.parent_id);
        if of_job(job).is_some_and(|present| present.is_ending(now_ns)) {
            scrape.gauge(ENDING, &scrape.labels(labels.clone()), 1.0);
        }
        labels.push(("state", kind.as_str()));
        labels.extend(
            findings.get(&Subject::Job(job.key())).and_then(|found| Some(("stalled", found.stalled?))),
        );
        scrape.gauge("nomad.attention.job", &scrape.labels(labels), 1.0);
    }
    let volumes = waiting_volumes(state);
    for key in first(scrape, &volumes) {
        scrape.gauge(
            "nomad.attention.volume",
            &scrape.labels([("namespace", key.namespace.as_str()), ("volume", key.id.as_str())]),
            1.0,
        );
    }
    let hosts = app.ingress().host_conditions(state);
    let hosts = in_turns(Vec::from_iter(&hosts), |((namespace, _), _)| namespace.as_str());
    for ((namespace, host), conditions) in first(scrape, &hosts) {
        let labels = [("namespace", namespace.as_str()), ("name", host), ("kind", conditions.kind.as_str())];
        scrape.gauge("nomad.attention.host", &scrape.labels(labels), 1.0);
    }
    let (warnings, items): (Vec<_>, Vec<_>) =
        app.attention().cluster_items().into_iter().partition(|item| item.conditions.kind.is_warning());
    warn(state, &warnings, scrape);
    let about = |subject| items.iter().filter(move |item| item.subject == subject);
    let servers = about(SubjectType::Server).count();
    if servers > 0 && about(SubjectType::Server).all(|item| item.conditions.is_ending(now_ns)) {
        scrape.gauge(ENDING, &scrape.labels([("kind", "servers")]), 1.0);
    }
    let counts = [
        ("job", jobs.len()),
        ("node", nodes(state, &findings, now_ns, scrape)),
        ("volume", volumes.len()),
        ("host", hosts.len()),
        ("ingress", about(SubjectType::Job).count()),
        ("servers", servers),
        ("backup", about(SubjectType::Backup).count()),
        ("machine", about(SubjectType::Machine).count()),
        ("token", about(SubjectType::Token).count()),
        ("replication", usize::from(!replication.error.is_empty()) + replication.losing.len()),
    ];
    for (kind, count) in counts {
        scrape.gauge("nomad.attention.items", &scrape.labels([("kind", kind)]), count as f64);
    }
    for (member, seconds) in app.attention().server_skews() {
        scrape.gauge(
            "nomad.clock_skew_seconds",
            &scrape.labels([("server", member.name.as_str())]),
            seconds as f64,
        );
    }
    facts_of_jobs(state, &findings, scrape);
}

fn conditions(state: &State, findings: &AllFindings, subject: &Subject) -> Option<Conditions> {
    findings.get(subject).unwrap_or(&Findings::default()).conditions(state.condition(subject))
}

/// These series need no token, so they do not say which token a warning is about.
fn warn(state: &State, of_cluster: &[Item], scrape: &mut Scrape) {
    let mut counts = std::collections::BTreeMap::new();
    let named = of_cluster.iter().map(|item| {
        let name = if item.subject == SubjectType::Token { "" } else { item.id.as_str() };
        (item.subject, item.namespace.as_str(), name, item.conditions.kind)
    });
    let of_nodes =
        node_warnings(state).map(|(node, fault)| (SubjectType::Node, "", node.name.as_str(), fault.kind));
    for key in named.chain(of_nodes) {
        *counts.entry(key).or_insert(0.0) += 1.0;
    }
    for ((subject, namespace, name, kind), count) in first(scrape, &Vec::from_iter(counts)) {
        let labels = [("subject", subject.as_str()), ("name", *name), ("kind", kind.as_str())];
        let namespace = (!namespace.is_empty()).then_some(("namespace", *namespace));
        scrape.gauge("nomad.attention.warning", &scrape.labels(labels.into_iter().chain(namespace)), *count);
    }
}

/// Returns how many need attention.
fn nodes(state: &State, findings: &AllFindings, now_ns: i64, scrape: &mut Scrape) -> usize {
    let mut nodes: Vec<_> = state
        .nodes()
        .filter_map(|node| Some((conditions(state, findings, &Subject::Node(node.id))?, node)))
        .collect();
    sorting::SliceOrder::order_by_key(&mut nodes[..], |(conditions, _)| conditions.kind);
    for (conditions, node) in first(scrape, &nodes) {
        let kind = conditions.kind;
        let id = node.id.text();
        let names = [("node", node.name.as_str()), ("node_id", &id)];
        let labels = names.into_iter().chain([("state", node_state(node)), ("kind", kind.as_str())]);
        scrape.gauge("nomad.attention.node", &scrape.labels(labels), 1.0);
        if conditions.is_ending(now_ns) {
            scrape.gauge(ENDING, &scrape.labels(names), 1.0);
        }
        if node.faults.clock_skew_seconds != 0 {
            scrape.gauge(
                "nomad.clock_skew_seconds",
                &scrape.labels(names),
                node.faults.clock_skew_seconds as f64,
            );
        }
    }
    nodes.len()
}

fn facts_of_jobs(state: &State, findings: &AllFindings, scrape: &mut Scrape) {
    let [mut checks, mut restarts, mut successes]: [Vec<(&Job, f64)>; 3] = Default::default();
    for (key, job, _) in state.jobs() {
        if let Some(found) = findings.get(&Subject::Job(key.clone())) {
            checks.extend((found.failing_checks > 0).then_some((&**job, found.failing_checks as f64)));
            restarts.extend((found.restarts > 0).then_some((&**job, found.restarts as f64)));
        }
        successes.extend(
            state
                .periodic_history(key)
                .map(|history| (&**job, (history.succeeded_ns / 1_000_000_000) as f64)),
        );
    }
    for (name, values) in [
        ("nomad.job.failing_checks", checks),
        ("nomad.job.restarts", restarts),
        ("nomad.periodic.last_success_timestamp_seconds", successes),
    ] {
        for (job, value) in first(scrape, &in_turns(values, |(job, _)| job.namespace.as_str())) {
            scrape.gauge(name, &scrape.labels(job_labels(&job.namespace, &job.id, &job.parent_id)), *value);
        }
    }
}

/// The items that get a series. The scrape counts the others.
fn first<'a, T>(scrape: &mut Scrape, items: &'a [T]) -> &'a [T] {
    scrape.leave_out(items.len().saturating_sub(SERIES_MAX));
    &items[..items.len().min(SERIES_MAX)]
}
