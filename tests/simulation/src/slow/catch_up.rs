//! A follower gets what it has missed, with little waste and at half the speed of a plain transfer or more.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until, timeout};

use super::writes::{put, steady, works_within};
use super::{Checked, Episode, Plan, until};
use crate::network::Direction;
use crate::world::{End, SERVERS, World};

const WRITE_BYTES: u64 = 40_000;
/// How long the follower is away. The writes that it misses take less.
const AWAY: Duration = Duration::from_secs(20);
/// The time for starting, connecting and finding the end of the follower's log: this much, and so many round trips.
const START: (Duration, u32) = (Duration::from_secs(2), 20);
/// What heartbeats and the small writes beside the transfer take, bytes a second.
const CHATTER: u64 = 3_000;

pub(super) async fn run(world: &Arc<World>, plan: Plan) -> Checked {
    let (mut leader, up) = world.leader().await;
    let (away, third) = ((leader + 1) % SERVERS, (leader + 2) % SERVERS);
    let count = plan.bytes.div_ceil(WRITE_BYTES);
    // It has as much as it will miss, and none of that may be sent again.
    for _ in 0..count {
        put(world, leader, "had".into(), WRITE_BYTES).await?;
    }
    super::level(world, AWAY).await?;
    world.kill_for(away, AWAY);
    for number in 0..count {
        let path = if plan.episode == Episode::Snapshot { format!("v{number}") } else { "missed".into() };
        put(world, leader, path, WRITE_BYTES).await?;
    }
    if plan.episode == Episode::Snapshot {
        up.raft.take_snapshot().await.map_err(|error| error.to_string())?;
    } else if world.draw().is_multiple_of(2) {
        // A new leader does not know where the follower's log ends.
        let successor = world.up(third).ok_or("a server is down")?.raft.server_id();
        drop(up.process.live(up.raft.transfer_leadership(successor)).await);
        works_within(world, AWAY, None).await?;
        leader = world.leader().await.0;
    }
    let index = world.leader().await.1.raft.state().index();
    world.network.set_links(plan.link);
    let missed = (count + u64::from(plan.episode == Episode::Snapshot)) * WRITE_BYTES;
    let watched = async {
        until(|| world.up(away).is_some()).await;
        let before = world.network.sent_to(away);
        let caught_up = until(|| world.up(away).is_some_and(|up| up.raft.state().index() >= index));
        let took = timeout(Duration::from_secs(300), caught_up).await;
        let sent = world.network.sent_to(away) - before;
        let took = took.map_err(|_| format!("it has not caught up, after {} kB were sent", sent / 1_000))?;
        if sent > missed * 3 / 2 + CHATTER * (took.as_secs() + 1) {
            return Err(format!("{} kB were sent to catch up", sent / 1_000));
        }
        let disk =
            plan.disk.latency * 10 + Duration::from_micros(missed * 1_000_000 / plan.disk.bytes_per_second);
        let allowed = START.0 + plan.link.delay * 2 * START.1 + disk;
        // Loss makes the time of a transfer a matter of luck, so the slowest of many counts.
        for _ in 0..100 {
            if took <= allowed || took <= allowed + 2 * plain_transfer(world, (leader, away), missed).await {
                return Ok(());
            }
        }
        Err(format!("catching up took {took:?}, more than twice a plain transfer"))
    };
    steady(world, leader, watched).await
}

/// How long a new connection takes for `bytes`.
async fn plain_transfer(world: &World, (from, to): (usize, usize), bytes: u64) -> Duration {
    let began = Instant::now();
    if let Ok(passed_at) = Direction::new(&world.network, from, to).send(&world.network, bytes).await {
        sleep_until(passed_at).await;
    }
    began.elapsed()
}

impl World {
    /// Kills a server, which starts again after `time`.
    pub(super) fn kill_for(&self, server: usize, time: Duration) {
        *self.slots[server].end.lock() = (End::Killed, time);
        if let Some(up) = self.up(server) {
            up.process.kill();
        }
    }
}
