//! Killed, wiped and partitioned servers: acknowledged writes survive and the cluster recovers.

mod acknowledged;
mod busy;
mod formation;
mod indexes;
mod liveness;
mod networks;
mod overload;
mod panics;
mod snapshot;
mod transfer;
mod variables;

use tests::bin;
use tests::cluster::Cluster;

pub(crate) async fn servers(count: usize) -> Cluster {
    Cluster::start(bin(), &std::env::temp_dir(), count, 0).await.unwrap()
}
