//! The main job on real processes, for the quick tier. These tests need neither root nor another program.
//!
//! Cargo builds a package's binary for tests only if the package has a test program like this one. It has the name of the
//! large suites, so that `--test suites` builds the binary that those run.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod contexts;
mod jobs_api;
mod lost_leader;
mod machine;
mod setup;
mod version;

use std::path::Path;

use tests::cluster::Cluster;

const SERVERS: usize = 3;

/// Three servers that all vote, and one ready node.
async fn cluster() -> Cluster {
    let binary = Path::new(env!("CARGO_BIN_EXE_drover"));
    let cluster = Cluster::start(binary, &std::env::temp_dir(), SERVERS, 1).await.unwrap();
    cluster.await_formed().await;
    cluster
}
