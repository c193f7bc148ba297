//! `MonotonicIndex`: `X-Nomad-Index` never decreases on one server. A blocking query returns when its index is passed,
//! never earlier and at most a second later.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reqwest::Method;
use serde_json::json;
use tokio::task::JoinHandle;

use super::{Promise, Verdict};
use crate::workload::http::{Answer, Failure, Http};

/// The wait time of a watcher's query, and how much earlier it may time out.
const WAIT: Duration = Duration::from_secs(2);
const EARLY: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_secs(6);
/// How long a query of [`wakes`] would wait if nothing woke it.
const LONG_WAIT: Duration = Duration::from_secs(10);
/// How much later than a plain read of the same server a query may show a change.
const LATE: Duration = Duration::from_secs(1);
/// Long enough for a query to be waiting.
const PARKED: Duration = Duration::from_millis(150);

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
        let answer = http.ask_within(TIMEOUT, Method::GET, url, None).await;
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
            if let Err(why) = wake(verdict, http, address, other, round).await {
                verdict.broken(Promise::MonotonicIndex, format!("{address}: {why}"));
            }
            if verdict.of(Promise::MonotonicIndex).broken > 0 {
                return;
            }
        }
    }
}

/// Without faults, every write must succeed.
fn taken(answer: Result<Answer, Failure>) -> Result<Answer, String> {
    match answer {
        Ok(answer) if answer.ok() => Ok(answer),
        other => Err(format!("a write failed without a fault: {other:?}")),
    }
}

async fn wake(
    verdict: &Verdict,
    http: &Http,
    address: &str,
    other: &str,
    round: usize,
) -> Result<(), String> {
    let path = "v1/var/chaos/wake";
    let write = |value: String| {
        let body = json!({ "Items": { "value": value } });
        async move { http.ask(Method::PUT, format!("{other}/{path}"), Some(&body)).await }
    };
    let answered = |what: &str| format!("no answer to {what} without a fault");
    let written = taken(write(format!("before-{round}")).await)?;
    let index = written.number("ModifyIndex");
    let url = format!("{address}/{path}?index={index}&wait={}s", LONG_WAIT.as_secs());
    let asking = http.clone();
    let waiting = tokio::spawn(async move {
        let answer = asking.ask_within(LONG_WAIT + TIMEOUT, Method::GET, url, None).await;
        (Instant::now(), answer)
    });
    tokio::time::sleep(PARKED).await;
    taken(write(format!("after-{round}")).await)?;
    // The index is passed on that server once a plain read of it shows the change.
    let deadline = Instant::now() + LONG_WAIT;
    let passed = loop {
        let shown = http.get(format!("{address}/{path}?stale")).await.map_err(|_| answered("a read"))?;
        if shown.number("ModifyIndex") > index {
            break Instant::now();
        }
        if Instant::now() >= deadline {
            return Err(format!(
                "a plain read does not show within {LONG_WAIT:?} what was written: {}",
                shown.body
            ));
        }
    };
    let (at, answer) = waiting.await.map_err(|error| error.to_string())?;
    let answer = answer.map_err(|_| answered("a blocking query"))?;
    let late = at.saturating_duration_since(passed);
    verdict.expect(
        Promise::MonotonicIndex,
        late <= LATE && answer.index.is_some_and(|shown| shown > index),
        || {
            format!(
                "{address}: a query at {index} returned {late:?} after a plain read, with {:?}",
                answer.index
            )
        },
    );
    Ok(())
}
