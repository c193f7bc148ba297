//! A rolling upgrade from the previous build to this one. Downgrades are not supported, because an older build may be
//! unable to read the newer log.

use std::path::{Path, PathBuf};

use require::require_some;
use tests::cluster::Cluster;
use tests::job::unplaceable;

use crate::servers::rolling::has_caught_up;
use crate::setups::load;
use crate::setups::load::Load;
use crate::setups::servers::voters;
use tests::bin;

/// Environment variable with the path of the previous binary.
const PREVIOUS: &str = "DROVER_PREVIOUS";
const WRITERS: usize = 4;

/// The program of the previous release; `None`, with a recorded skip, if none is named.
#[track_caller]
pub(crate) fn previous() -> Option<PathBuf> {
    let path = require_some(PREVIOUS, std::env::var_os(PREVIOUS).map(PathBuf::from))?;
    assert!(path.is_file(), "{PREVIOUS}: there is no {}", path.display());
    Some(path)
}

/// Moves a cluster from one program to another, server by server, while clients write.
async fn moved(from: &Path, to: &Path) {
    let mut cluster = Cluster::start(from, &std::env::temp_dir(), 3, 0).await.unwrap();
    let load = Load::start(&cluster, WRITERS);
    load.progress(50).await;
    for server in 0..3 {
        cluster.stop(server).await.unwrap();
        cluster.set_program(server, to);
        cluster.spawn(server).unwrap();
        has_caught_up(&cluster, server, &load).await;
        voters(&cluster, &[0, 1, 2]).await;
        // Each server leads once while the versions are mixed, and all must respond.
        let leader = cluster.leader().await.unwrap();
        let next = (leader + 1) % 3;
        let id = crate::setups::servers::id_of(&crate::setups::servers::peers(&cluster).await.unwrap(), next);
        crate::setups::servers::succeeds(
            &cluster,
            leader,
            &["operator", "raft", "transfer-leadership", "-peer-id", &id],
        );
        for asked in 0..3 {
            tests::eventually::eventually("a write through every server", || async {
                let id = format!("mixed-{server}-{asked}");
                cluster.put(asked, "/v1/jobs", &unplaceable(&id)).await.map_err(|error| error.to_string())
            })
            .await;
        }
        load.progress(30).await;
    }
    load::nothing_lost(&cluster, &load.end().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_is_upgraded_server_by_server() {
    let Some(previous) = previous() else {
        return;
    };
    moved(&previous, bin()).await;
}
