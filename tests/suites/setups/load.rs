//! Writers that run continuously and fail over to the next address on errors.
//!
//! They write as fast as they can while the test awaits progress and right after that, when it takes its next step. They
//! slow down while it waits for something else, or they would take every processor for that time.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tests::cluster::Cluster;
use tests::eventually::{TIMEOUT, Wait, eventually, in_memory};
use tests::job::unplaceable;
use tokio::task::JoinHandle;

/// Prefix of the job names.
pub(crate) const PREFIX: &str = "load-";
/// Timeout before trying the next server.
const ANSWER: Duration = Duration::from_secs(5);
/// Writers keep their full speed for this long after the test has last looked at their progress.
const FULL_SPEED: Duration = Duration::from_millis(300);
/// The pause between two writes after that.
const SLOW_PAUSE: Duration = Duration::from_millis(250);

/// Running writers.
pub(crate) struct Load {
    shared: Arc<Shared>,
    writers: Vec<JoinHandle<()>>,
}

struct Shared {
    stop: AtomicBool,
    acknowledged: Mutex<BTreeSet<String>>,
    last_look: Mutex<Instant>,
}

impl Load {
    /// Starts `writers` writers against all current servers.
    pub(crate) fn start(cluster: &Cluster, writers: usize) -> Load {
        let shared = Arc::new(Shared {
            stop: AtomicBool::new(false),
            acknowledged: Mutex::default(),
            last_look: Mutex::new(Instant::now()),
        });
        let writer = |number| tokio::spawn(write(cluster.addresses(), number, Arc::clone(&shared)));
        let writers = (0..writers).map(writer).collect();
        Load { shared, writers }
    }

    /// The IDs acknowledged so far.
    pub(crate) fn acknowledged(&self) -> BTreeSet<String> {
        self.shared.acknowledged.lock().unwrap().clone()
    }

    /// Waits for `more` further acknowledgements.
    pub(crate) async fn progress(&self, more: usize) {
        let wanted = self.acknowledged().len() + more;
        in_memory::eventually("further acknowledgements", || {
            *self.shared.last_look.lock().unwrap() = Instant::now();
            let count = self.shared.acknowledged.lock().unwrap().len();
            if count >= wanted { Ok(()) } else { Err(count) }
        })
        .await;
    }

    /// Stops the writers. None of them may have given up on a write.
    pub(crate) async fn end(self) -> BTreeSet<String> {
        self.shared.stop.store(true, Ordering::Relaxed);
        for writer in self.writers {
            writer.await.expect("a write failed for good");
        }
        Arc::into_inner(self.shared).unwrap().acknowledged.into_inner().unwrap()
    }
}

async fn write(addresses: Vec<String>, writer: usize, shared: Arc<Shared>) {
    let client = reqwest::Client::builder().timeout(ANSWER).build().unwrap();
    let (mut number, mut at) = (0, writer);
    while !shared.stop.load(Ordering::Relaxed) {
        let id = format!("{PREFIX}{writer}-{number}");
        number += 1;
        let wait = Wait::begin(TIMEOUT, &id);
        // Registering an unchanged job is idempotent, so retrying is safe.
        loop {
            let address = &addresses[at % addresses.len()];
            let sent = client.put(format!("{address}/v1/jobs")).json(&unplaceable(&id)).send().await;
            if wait.judge(sent.and_then(reqwest::Response::error_for_status)).unwrap().is_some() {
                break;
            }
            at += 1;
            tokio::time::sleep(wait.pause()).await;
        }
        shared.acknowledged.lock().unwrap().insert(id);
        let is_watched = shared.last_look.lock().unwrap().elapsed() < FULL_SPEED;
        if !is_watched {
            tokio::time::sleep(SLOW_PAUSE).await;
        }
    }
}

/// Every job of the load that the servers have now.
pub(crate) async fn stored(cluster: &Cluster) -> BTreeSet<String> {
    eventually("a list of jobs", || async {
        let leader = cluster.leader().await.map_err(|error| error.to_string())?;
        let path = format!("/v1/jobs?prefix={PREFIX}");
        let jobs = cluster.get(leader, &path).await.map_err(|error| error.to_string())?;
        let ids = jobs.as_array().unwrap().iter().map(|job| job["ID"].as_str().unwrap().to_owned());
        Ok::<_, String>(ids.collect())
    })
    .await
}

/// Asserts that no acknowledged job is missing.
pub(crate) async fn nothing_lost(cluster: &Cluster, acknowledged: &BTreeSet<String>) {
    let stored = stored(cluster).await;
    let lost: Vec<_> = acknowledged.difference(&stored).collect();
    assert!(lost.is_empty(), "{} of {} acknowledged are gone: {lost:?}", lost.len(), acknowledged.len());
}
