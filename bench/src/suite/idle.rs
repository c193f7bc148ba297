//! The processor time and memory of servers that have no node, no job and no request.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::time::{Duration, Instant};

use anyhow::Context;
use tests::cluster::Cluster;

use crate::report::Figure;

/// The servers finish the work of their start within this time.
const SETTLE: Duration = Duration::from_secs(2);
const MEASURED: Duration = Duration::from_secs(5);

/// The processor time of each thread, ns.
type Threads = BTreeMap<OsString, u64>;

/// Measures a single server and a cluster of three at the same time.
pub(super) async fn run(single: &Cluster, three: &Cluster) -> anyhow::Result<Vec<Figure>> {
    tokio::time::sleep(SETTLE).await;
    let (start, before) = (Instant::now(), [threads(single)?, threads(three)?]);
    tokio::time::sleep(MEASURED).await;
    let share = |cluster: &Cluster, before: &Threads| {
        let since = |(thread, ns): (OsString, u64)| ns.saturating_sub(*before.get(&thread).unwrap_or(&0));
        let used = Duration::from_nanos(threads(cluster)?.into_iter().map(since).sum());
        anyhow::Ok(100.0 * used.div_duration_f64(start.elapsed()) / cluster.addresses().len() as f64)
    };
    Ok(vec![
        Figure::cost("CPU of an idle server, alone", share(single, &before[0])?, "% of a core"),
        Figure::cost("CPU of an idle server, mean of three", share(three, &before[1])?, "% of a core"),
        Figure::cost("memory of an idle server, largest of three", three.largest_memory_mib(), "MiB"),
    ])
}

/// Reads `schedstat`, because `stat` counts in hundredths of a second, which is about all that an idle server takes.
fn threads(cluster: &Cluster) -> anyhow::Result<Threads> {
    let mut threads = Threads::new();
    for pid in cluster.running_servers().into_iter().filter_map(|server| cluster.pid(server)) {
        for thread in fs::read_dir(format!("/proc/{pid}/task"))? {
            let thread = thread?;
            // The thread may have ended since it was listed.
            let Ok(text) = fs::read_to_string(thread.path().join("schedstat")) else { continue };
            threads
                .insert(thread.file_name(), text.split(' ').next().context("schedstat has a time")?.parse()?);
        }
    }
    anyhow::ensure!(!threads.is_empty(), "this kernel has no /proc/PID/task/TID/schedstat");
    Ok(threads)
}
