//! The CPU time of other processes, with that of the kernel and of threads that have ended.

use std::time::Duration;

use anyhow::Context;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use nix::time::ClockId;
use nix::unistd::Pid;
use tests::cluster::Cluster;

/// Servers are idle if they take less than [`IDLE_SHARE`] of a core for this long.
const IDLE_TIME: Duration = Duration::from_millis(300);
const IDLE_SHARE: f64 = 0.05;
pub(crate) const PATIENCE: Duration = Duration::from_secs(600);

/// In seconds. `None` if the process has ended.
pub(crate) fn cpu_of(pid: u32) -> Option<f64> {
    let clock = ClockId::pid_cpu_clock_id(Pid::from_raw(pid.try_into().ok()?)).ok()?;
    Some(Duration::from(clock.now().ok()?).as_secs_f64())
}

/// The sum of the running servers, in seconds.
pub(crate) fn of_servers(cluster: &Cluster) -> f64 {
    cluster.running_servers().into_iter().filter_map(|server| cpu_of(cluster.pid(server)?)).sum()
}

/// The sum of all children of this process that have ended, in seconds.
pub(crate) fn of_ended_children() -> anyhow::Result<f64> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    Ok((usage.user_time() + usage.system_time()).num_microseconds() as f64 / 1e6)
}

/// It asks the kernel, because a question to the servers would add to their time.
pub(crate) async fn until_idle(cluster: &Cluster) -> anyhow::Result<()> {
    let idle = async {
        loop {
            let before = of_servers(cluster);
            tokio::time::sleep(IDLE_TIME).await;
            if of_servers(cluster) - before < IDLE_SHARE * IDLE_TIME.as_secs_f64() {
                return;
            }
        }
    };
    tokio::time::timeout(PATIENCE, idle).await.context("the servers do not become idle")
}
