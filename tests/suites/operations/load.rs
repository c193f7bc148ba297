//! Writers that run continuously and fail over to the next address on errors.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tests::cluster::Cluster;
use tests::eventually::{TIMEOUT, eventually};
use tests::job::unplaceable;
use tokio::task::JoinHandle;

/// Prefix of the job names.
pub(crate) const PREFIX: &str = "load-";
/// Timeout before trying the next server.
const ANSWER: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(20);

/// Running writers.
pub(crate) struct Load {
    stop: Arc<AtomicBool>,
    acknowledged: Arc<Mutex<BTreeSet<String>>>,
    writers: Vec<JoinHandle<()>>,
}

impl Load {
    /// Starts `writers` writers against all current servers.
    pub(crate) fn start(cluster: &Cluster, writers: usize) -> Load {
        let (stop, acknowledged) = (Arc::default(), Arc::default());
        let writer = |number| {
            tokio::spawn(write(cluster.addresses(), number, Arc::clone(&stop), Arc::clone(&acknowledged)))
        };
        let writers = (0..writers).map(writer).collect();
        Load { stop, acknowledged, writers }
    }

    /// The IDs acknowledged so far.
    pub(crate) fn acknowledged(&self) -> BTreeSet<String> {
        self.acknowledged.lock().unwrap().clone()
    }

    /// Waits for `more` further acknowledgements.
    pub(crate) async fn progress(&self, more: usize) {
        let wanted = self.acknowledged().len() + more;
        eventually("further acknowledgements", || async {
            let count = self.acknowledged.lock().unwrap().len();
            if count >= wanted { Ok(()) } else { Err(count) }
        })
        .await;
    }

    /// Stops the writers. None of them may have given up on a write.
    pub(crate) async fn end(self) -> BTreeSet<String> {
        self.stop.store(true, Ordering::Relaxed);
        for writer in self.writers {
            writer.await.expect("a write failed for good");
        }
        Arc::into_inner(self.acknowledged).unwrap().into_inner().unwrap()
    }
}

async fn write(
    addresses: Vec<String>,
    writer: usize,
    stop: Arc<AtomicBool>,
    acknowledged: Arc<Mutex<BTreeSet<String>>>,
) {
    let client = reqwest::Client::builder().timeout(ANSWER).build().unwrap();
    let (mut number, mut at) = (0, writer);
    while !stop.load(Ordering::Relaxed) {
        let id = format!("{PREFIX}{writer}-{number}");
        number += 1;
        let deadline = Instant::now() + TIMEOUT;
        // Registering an unchanged job is idempotent, so retrying is safe.
        loop {
            let address = &addresses[at % addresses.len()];
            let sent = client.put(format!("{address}/v1/jobs")).json(&unplaceable(&id)).send().await;
            if sent.as_ref().is_ok_and(|answer| answer.status().is_success()) {
                break;
            }
            assert!(Instant::now() < deadline, "no server accepted {id}: {sent:?}");
            at += 1;
            tokio::time::sleep(PAUSE).await;
        }
        acknowledged.lock().unwrap().insert(id);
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
