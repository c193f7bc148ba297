//! Blocking queries: the time from sending one write until the queries that wait for it have their answers.

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use serde_json::json;

use crate::reading::settle;
use crate::report::Figure;
use crate::statistics::{Times, ms};
use crate::wire::Wire;
use tests::job::unplaceable;

const ROUNDS: usize = 5;
/// How long the queries get to reach the server. A later one is answered at once, and counts as woken.
const ARRIVAL: Duration = Duration::from_millis(300);
/// Timeout for a query to wake.
const WAKE_LIMIT: Duration = Duration::from_secs(30);

/// Equal queries, each on a connection of its own.
pub(crate) struct Queries<'a> {
    pub(crate) name: &'a str,
    /// A read whose answer changes with the job.
    pub(crate) path: &'a str,
    pub(crate) gzip: bool,
    pub(crate) count: usize,
}

/// The times from the start of one write.
struct Round {
    woken: Times,
    written: Duration,
}

/// Changes `job` several times while the queries wait, and returns the median round.
pub(crate) async fn run(address: &str, job: &str, queries: &Queries<'_>) -> anyhow::Result<Figure> {
    // The connections stay open, because closing one costs more than an answer and would delay the others.
    let mut wires = Vec::with_capacity(queries.count);
    for _ in 0..queries.count {
        let mut wire = Wire::connect(address).await?;
        if queries.gzip {
            wire.accept_gzip();
        }
        wires.push(wire);
    }
    let mut rounds = Vec::new();
    for _ in 0..ROUNDS {
        rounds.extend(round(address, job, queries.path, &mut wires).await?);
    }
    ensure!(!rounds.is_empty(), "another write woke the queries in every round");
    rounds.sort_by_key(|round| round.woken.quantile(0.99));
    let Round { woken, written } = &rounds[rounds.len() / 2];
    let what = format!("{} blocking queries of {}, woken by one write, p99", queries.count, queries.name);
    Ok(Figure::cost(what, woken.quantile(0.99).as_secs_f64() * 1e3, "ms")
        .beside(format!("p50 {}", ms(woken.quantile(0.5))))
        .beside(format!("the write itself {}", ms(*written)))
        .beside(format!("median of {} rounds", rounds.len())))
}

/// `None` if a query was answered before the write.
async fn round(address: &str, job: &str, path: &str, wires: &mut Vec<Wire>) -> anyhow::Result<Option<Round>> {
    settle(address).await?;
    let read = reqwest::get(format!("{address}{path}")).await?.error_for_status()?;
    let index = read.headers().get("x-nomad-index").context("a read has an index")?.to_str()?;
    let path = format!("{path}{}index={index}&wait=60s", if path.contains('?') { '&' } else { '?' });
    let wait = |mut wire: Wire| {
        let path = path.clone();
        tokio::spawn(async move {
            tokio::time::timeout(WAKE_LIMIT, wire.get(&path)).await??.success()?;
            anyhow::Ok((wire, Instant::now()))
        })
    };
    let waiting: Vec<_> = wires.drain(..).map(wait).collect();
    let mut body = unplaceable(job);
    body["Job"]["Meta"] = json!({ "after": path });
    let (body, mut writer) = (body.to_string(), Wire::connect(address).await?);
    tokio::time::sleep(ARRIVAL).await;
    let start = Instant::now();
    writer.put("/v1/jobs", body.as_bytes()).await?.success()?;
    let written = start.elapsed();
    let mut times = Vec::new();
    for answered in try_join_all(waiting).await? {
        let (wire, at) = answered?;
        wires.push(wire);
        times.push(at.checked_duration_since(start));
    }
    let times: Option<Vec<_>> = times.into_iter().collect();
    Ok(times.map(|times| Round { woken: Times::new(times), written }))
}
