//! The processor time and memory of servers that have no node, no job and no request.

use std::time::{Duration, Instant};

use tests::cluster::Cluster;

use crate::cpu_time::of_servers;
use crate::report::Figure;

/// The servers finish the work of their start within this time.
const SETTLE: Duration = Duration::from_secs(2);
const MEASURED: Duration = Duration::from_secs(5);

/// Measures a single server and a cluster of three at the same time.
pub(super) async fn run(single: &Cluster, three: &Cluster) -> Vec<Figure> {
    tokio::time::sleep(SETTLE).await;
    let (start, before) = (Instant::now(), [of_servers(single), of_servers(three)]);
    tokio::time::sleep(MEASURED).await;
    let share = |cluster: &Cluster, before: f64| {
        100.0 * (of_servers(cluster) - before)
            / start.elapsed().as_secs_f64()
            / cluster.addresses().len() as f64
    };
    vec![
        Figure::cost("CPU of an idle server, alone", share(single, before[0]), "% of a core"),
        Figure::cost("CPU of an idle server, mean of three", share(three, before[1]), "% of a core"),
        Figure::cost("memory of an idle server, largest of three", three.largest_memory_mib(), "MiB"),
    ]
}
