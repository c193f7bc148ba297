//! `MonotonicIndex`: `X-Nomad-Index` never decreases on one server. A blocking query returns when its index is passed,
//! never earlier and not much later.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::ensure;
use eventually::{TIMEOUT, within};
use futures::FutureExt;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::task::JoinHandle;
use tokio_util::task::AbortOnDropHandle;

use super::{Promise, Verdict};
use crate::workload::http::{Answer, Http};

/// The wait time of a watcher's query, and how much earlier it may time out.
const WAIT: Duration = Duration::from_secs(2);
const EARLY: Duration = Duration::from_millis(100);
const WATCH_TIMEOUT: Duration = Duration::from_secs(6);
/// How many plain reads a server may answer with a change before a waiting query shows it. With their pauses, they take
/// a second on an idle machine, and longer the busier it is.
const LATE_READS: usize = 20;
const READ_PAUSE: Duration = Duration::from_millis(50);
/// A query of [`wakes`] that nothing wakes outlasts the check.
const LONG_WAIT: Duration = Duration::from_secs(600);
/// Long enough for a query to be waiting.
const PARKED: Duration = Duration::from_millis(150);
const VARIABLE: &str = "v1/var/chaos/wake";

/// Runs blocking queries against every server in a loop.
pub struct Watchers {
    stop: Arc<AtomicBool>,
    watching: Vec<JoinHandle<()>>,
}

impl Watchers {
    /// Starts one watcher per server.
    pub fn start(verdict: &Verdict, http: &Http, addresses: &[String]) -> Watchers {
        let stop = Arc::<AtomicBool>::default();
        let watching = addresses.iter().map(|address| {
            let watch = watch(verdict.clone(), http.clone(), address.clone(), stop.clone());
            tokio::spawn(watch)
        });
        Watchers { watching: watching.collect(), stop }
    }

    pub async fn stop(self) {
        self.stop.store(true, Ordering::Relaxed);
        futures::future::join_all(self.watching).await;
    }
}

/// Checks that the index never decreases and no query returns early.
async fn watch(verdict: Verdict, http: Http, address: String, stop: Arc<AtomicBool>) {
    let mut last = 0;
    while !stop.load(Ordering::Relaxed) {
        let wait = WAIT.as_secs();
        let url = format!("{address}/v1/vars?prefix=chaos/&stale&index={last}&wait={wait}s");
        let asked = Instant::now();
        let answer = http.ask_within(WATCH_TIMEOUT, Method::GET, url, None).await;
        let took = asked.elapsed();
        let Some(index) = answer.ok().filter(Answer::ok).and_then(|one| one.index) else {
            // The server may have been killed. After a restart, a stale read may lack unsynced entries.
            last = 0;
            tokio::time::sleep(PARKED).await;
            continue;
        };
        verdict.expect(Promise::MonotonicIndex, index >= last, || {
            format!("{address}: the index fell from {last} to {index}")
        });
        if last > 0 && took + EARLY < WAIT {
            verdict.expect(Promise::MonotonicIndex, index > last, || {
                format!("{address}: a query at {last} returned after {took:?} with {index}")
            });
        }
        last = index;
    }
}

/// Checks, without faults, that a write through one server wakes a query on another. Stops at the first violation,
/// because further ones would only waste time.
pub async fn wakes(verdict: &Verdict, http: &Http, addresses: &[String], rounds: usize) {
    for round in 0..rounds {
        for (server, address) in addresses.iter().enumerate() {
            let other = &addresses[(server + round + 1) % addresses.len()];
            verdict.checked(Promise::MonotonicIndex, 1);
            if let Err(why) = wake(http, address, other, round).await {
                verdict.broken(Promise::MonotonicIndex, format!("{address}: {why:#}"));
            }
            if verdict.of(Promise::MonotonicIndex).broken > 0 {
                return;
            }
        }
    }
}

async fn wake(http: &Http, address: &str, other: &str, round: usize) -> anyhow::Result<()> {
    let (read_at, write_at) = (format!("{address}/{VARIABLE}"), format!("{other}/{VARIABLE}"));
    let write = async |value: String| {
        succeed(http, Method::PUT, &write_at, Some(&json!({ "Items": { "value": value } }))).await
    };
    let index = write(format!("before-{round}")).await?.number("ModifyIndex");
    let query = format!("{read_at}?index={index}&wait={}s", LONG_WAIT.as_secs());
    let asking = http.clone();
    let waiting =
        AbortOnDropHandle::new(tokio::spawn(
            async move { succeed(&asking, Method::GET, &query, None).await },
        ));
    tokio::time::sleep(PARKED).await;
    write(format!("after-{round}")).await?;

    // Only a consistent read is promised to show the write, but a follower must not stay behind in a quiet cluster.
    let stale = format!("{read_at}?stale");
    let shows_the_write = async || {
        let shown = succeed(http, Method::GET, &stale, None).await?;
        ensure!(shown.number("ModifyIndex") > index, "{shown:?}");
        Ok(())
    };
    within(TIMEOUT, "a stale read of the write", shows_the_write).await?;
    for _ in 0..LATE_READS {
        if waiting.is_finished() {
            break;
        }
        succeed(http, Method::GET, &read_at, None).await?;
        tokio::time::sleep(READ_PAUSE).await;
    }
    ensure!(
        waiting.is_finished(),
        "a query at {index} still waits after {LATE_READS} reads of a later write"
    );
    let shown = waiting.await??.index;
    ensure!(shown > Some(index), "a query at {index} returned with {shown:?}");
    Ok(())
}

/// Repeats a request until it succeeds. On a busy machine, servers hold elections without a fault, and refuse meanwhile.
async fn succeed(http: &Http, method: Method, url: &str, body: Option<&Value>) -> anyhow::Result<Answer> {
    let attempt = || {
        let request = http.ask_within(TIMEOUT, method.clone(), url.to_owned(), body);
        request.map(|outcome| match outcome {
            Ok(answer) if answer.ok() => Ok(answer),
            other => Err(other),
        })
    };
    Ok(within(TIMEOUT, &format!("{method} {url}"), attempt).await?)
}
