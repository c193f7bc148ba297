//! A part of the cluster fails for long. The rest takes writes, and no node is marked down.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::writes::{steady, works_within};
use super::{Checked, Episode, Plan, until};
use crate::agent;
use crate::world::{NODES, SERVERS, World};

/// Longer than a node may be away.
const OUTAGE: Duration = Duration::from_secs(45);

pub(super) async fn run(world: &Arc<World>, plan: Plan) -> Checked {
    let (leader, up) = world.leader().await;
    let others = [(leader + 1) % SERVERS, (leader + 2) % SERVERS];
    let is_lan = plan.link.delay.is_zero() && plan.link.loss == 0 && plan.disk.latency.as_millis() < 10;
    let limit = Duration::from_secs(if is_lan { 3 } else { 30 });
    match plan.episode {
        Episode::LeaderKilled => {
            world.kill_for(leader, limit);
            return works_within(world, limit, Some(leader)).await;
        }
        Episode::OneFar => {
            world.network.set_link(others[0], plan.link);
            let pause = async || {
                sleep(Duration::from_secs(5)).await;
                Ok(())
            };
            steady(world, leader, pause()).await?;
            world.kill_for(others[1], Duration::from_secs(8));
            return steady(world, leader, pause()).await;
        }
        Episode::ConnectionsDie => {
            (0..SERVERS).for_each(|server| world.network.forget_connections(server));
            return works_within(world, Duration::from_secs(60), None).await;
        }
        _ => {}
    }
    for number in 0..NODES {
        tokio::spawn(agent::run(Arc::clone(world), number));
    }
    until(|| up.raft.state().nodes().count() == NODES).await;
    sleep(Duration::from_secs(2)).await;
    let end = Instant::now() + OUTAGE;
    if plan.episode == Episode::LeaderDiskStalls {
        up.process.stall_syncs_for(OUTAGE);
        // An idle leader does not need its disk.
        let world = Arc::clone(world);
        tokio::spawn(async move { super::writes::put(&world, leader, "small".into(), 40).await });
    } else {
        let (deaf, mute) =
            [(true, false), (false, true), (true, true)][usize::try_from(world.draw() % 3).unwrap_or(0)];
        for other in others {
            deaf.then(|| world.network.cut(other, leader));
            mute.then(|| world.network.cut(leader, other));
        }
    }
    works_within(world, Duration::from_secs(40), Some(leader)).await?;
    sleep_until(end).await;
    if world.faults.lock().nodes_down > 0 {
        return Err("a node that reaches all servers was marked down".into());
    }
    if up.raft.leadership().borrow().is_leader {
        return Err(format!("the old leader has not given way after {OUTAGE:?}"));
    }
    world.network.heal();
    Ok(())
}
