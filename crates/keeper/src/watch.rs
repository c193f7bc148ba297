//! Asks the proxy for its hosts, tests their instances and reads the proxy's counts, and reports what it finds.

mod counts;
mod observations;
mod probe;
mod round;

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use model::ingress::{REPORTS, Report};
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};

use crate::challenges::Responder;
use crate::network::ProxyNetwork;
use crate::variables::{VariableError, Variables};
use crate::{Assignments, Proxy, now};
use observations::{Observations, Seen};

/// At each tick, the node asks for at most one host and tests a few instances.
const TICK: Duration = Duration::from_millis(500);
const INSTANCES_AT_TICK: usize = 4;
/// The node refuses connections until the proxy's check has passed.
const FIRST_PAUSE: Duration = Duration::from_secs(2);
/// The time between two readings of the counts, and what each route adds to that.
const COUNTS_PAUSE: Duration = Duration::from_secs(15);
const COUNTS_PAUSE_OF_ROUTE: Duration = Duration::from_millis(50);
/// Each write of a report wakes the templates of all nodes. A new status alone waits longer with more hosts.
const REPORT_PAUSE: Duration = Duration::from_secs(2);
const ANSWERS_PAUSE_OF_HOST: Duration = Duration::from_millis(100);
/// A restore or an operator may have changed the variable.
const COMPARISON_PAUSE: Duration = Duration::from_secs(60);

pub(crate) async fn run(
    proxy: &Proxy,
    network: &ProxyNetwork,
    challenges: &Responder,
    variables: &Variables,
    assignments: Assignments,
) {
    sleep(FIRST_PAUSE).await;
    let (reports, latest) = tokio::sync::watch::channel(Report::default());
    let path = format!("{REPORTS}{}", proxy.node_id);
    tokio::join!(
        observe(proxy, network, challenges, assignments, reports),
        publish(variables, &path, latest)
    );
}

async fn observe(
    proxy: &Proxy,
    network: &ProxyNetwork,
    challenges: &Responder,
    mut assignments: Assignments,
    reports: tokio::sync::watch::Sender<Report>,
) {
    let (mut seen, mut probes, began) = (Observations::default(), JoinSet::new(), Instant::now());
    let (mut ticks, mut counts_at) = (interval(TICK), began);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    assignments.mark_changed();
    loop {
        ticks.tick().await;
        let uptime = began.elapsed().as_secs();
        if assignments.has_changed().unwrap_or(false) {
            seen.follow(Arc::clone(&assignments.borrow_and_update()), uptime);
        }
        while let Some(ended) = probes.try_join_next() {
            seen.note(ended.expect("no probe panics or is aborted"), uptime, now());
        }
        seen.note(Seen::Responder(challenges.failure()), uptime, now());
        // Each probe has a time limit, so the pace also bounds how many run.
        if let Some(target) = seen.next_route(uptime) {
            probes.spawn(probe::visit(proxy.https, target).boxed());
        }
        for address in std::iter::from_fn(|| seen.next_instance(uptime)).take(INSTANCES_AT_TICK) {
            probes.spawn(probe::connect(network.clone(), address).boxed());
        }
        if Instant::now() >= counts_at {
            counts_at = Instant::now() + COUNTS_PAUSE + COUNTS_PAUSE_OF_ROUTE * seen.routes();
            probes.spawn(probe::read_counts(network.clone(), proxy.metrics_port).boxed());
        }
        if let Some(report) = seen.changed_report() {
            reports.send_replace(report);
        }
    }
}

async fn publish(variables: &Variables, path: &str, mut latest: tokio::sync::watch::Receiver<Report>) {
    let (mut written, mut written_at) = (None::<Report>, Instant::now());
    loop {
        let report = latest.borrow_and_update().clone();
        let hosts = report.answers.values().map(Vec::len).sum::<usize>();
        let has_same_faults = written
            .as_ref()
            .is_some_and(|old| old.trouble == report.trouble && old.findings == report.findings);
        if !has_same_faults || written_at.elapsed() >= ANSWERS_PAUSE_OF_HOST * hosts as u32 {
            match store(variables, path, &report).await {
                Ok(()) => (written, written_at) = (Some(report.clone()), Instant::now()),
                Err(error) => tracing::debug!(%error, "cannot store the report about the ingress's hosts"),
            }
        }
        sleep(REPORT_PAUSE).await;
        if written.as_ref() == Some(&report) {
            // The variable is compared again either way.
            let _ = timeout(COMPARISON_PAUSE, latest.changed()).await;
        }
    }
}

async fn store(variables: &Variables, path: &str, report: &Report) -> Result<(), VariableError> {
    let items = report.items();
    if variables.get(path).await?.items != items {
        variables.put(path, &items, None).await?;
    }
    Ok(())
}
