//! The training load for profile-guided optimization (`bench/profile`): placements, sequential and concurrent
//! registrations, and reads. The servers stop gracefully, because a killed process writes no profile.

use std::path::Path;
use std::time::Duration;

use super::Fleet;
use super::many::{self, Load};
use crate::{latency, machine, reading, register};

const SERVERS: usize = 3;
const LOAD: Load = Load { agents: 100, jobs: 20, count: 250 };
const TIME: Duration = Duration::from_secs(5);

/// Puts the load on servers of `bin`, which keep their data below `dir`.
pub(crate) async fn run(bin: &Path, dir: &Path) -> anyhow::Result<()> {
    let mut fleet = Fleet::start(bin, dir, SERVERS, LOAD.agents).await?;
    many::run(&fleet, &LOAD).await?;
    let leader = fleet.cluster.leader().await?;
    let address = fleet.cluster.address(leader);
    latency::run(&address, 3_000, &machine::disk(dir)?).await?;
    register::run(&fleet.cluster.addresses(), 256, TIME).await?;
    reading::run(&address, &reading::Plan { jobs: 10_000, connections: 32, waiters: 1_000, time: TIME })
        .await?;
    for server in 0..SERVERS {
        fleet.cluster.stop(server).await?;
    }
    Ok(())
}
