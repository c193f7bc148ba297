//! The story with redundancy zones: which servers it has, and what must hold of their votes.

use std::sync::Arc;
use std::time::Duration;

use model::AutopilotConfiguration;
use raft::Member;
use state::{Command, Operation};

use crate::promise::Promise;
use crate::world::{End, World};

/// The zone of each server. The last one has none, and abstains.
pub(crate) const ZONES: [&str; 6] = ["a", "a", "b", "b", "c", ""];
/// For a server to count as failed and its standby as fit, and for an election before both.
const TAKEOVER_MAX: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Turns the zones on, and waits until the votes are where they belong.
pub(crate) async fn turn_on(world: &Arc<World>) {
    let config = Box::new(AutopilotConfiguration {
        enable_redundancy_zones: true,
        server_stabilization_time_ns: 1_000_000_000,
        ..AutopilotConfiguration::initial()
    });
    let command = Command::Operate { operation: Operation::SetAutopilotConfiguration { config, cas: None } };
    while world.propose(world.leader().await.0, command.clone()).await.is_err() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    until(world, "the zones have no voter each", |members| wrong_votes(members).is_none()).await;
    tokio::spawn(count_voters(Arc::clone(world)));
}

/// What is wrong with the votes of a cluster in which every server is well.
pub(crate) fn wrong_votes(members: &[Member]) -> Option<String> {
    let mut zones: Vec<_> =
        members.iter().filter(|member| member.voter).map(|member| zone_of(&member.name)).collect();
    zones.sort_unstable();
    (zones != ["a", "b", "c"] || members.len() != ZONES.len()).then(|| format!("the voters are in {zones:?}"))
}

/// Ends the voter of a zone for a long time. Its standby has to take the vote.
pub(crate) async fn lose_a_voter(world: &World) {
    let members = world.leader().await.1.raft.members();
    let zone = if world.draw().is_multiple_of(2) { "a" } else { "b" };
    let lost = members.iter().find(|member| member.voter && zone_of(&member.name) == zone);
    let Some((lost, number)) = lost.and_then(|lost| Some((lost, world.server_at(&lost.rpc_addr)?))) else {
        return;
    };
    *world.slots[number].end.lock() = (End::Killed, 2 * TAKEOVER_MAX);
    world.up(number).inspect(|up| up.process.kill());
    let has_taken_over = |members: &[Member]| {
        wrong_votes(members).is_none() && members.iter().all(|member| member.id != lost.id || !member.voter)
    };
    until(world, &format!("no standby has taken the vote of {}", lost.name), has_taken_over).await;
}

/// Checks all the time that no server knows a membership with fewer than three voters.
async fn count_voters(world: Arc<World>) {
    loop {
        for (number, up) in (0..ZONES.len()).filter_map(|number| Some((number, world.up(number)?))) {
            let members = up.raft.members();
            if members.len() >= 3 && members.iter().filter(|member| member.voter).count() < 3 {
                return world
                    .break_promise(Promise::Convergence, format!("s{number} knows under three voters"));
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn until(world: &World, otherwise: &str, holds: impl Fn(&[Member]) -> bool) {
    let waiting = async {
        while !holds(&world.leader().await.1.raft.members()) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    match tokio::time::timeout(TAKEOVER_MAX, waiting).await {
        Ok(()) => world.checked(Promise::Convergence, 1),
        Err(_elapsed) => world.break_promise(Promise::Convergence, otherwise.to_owned()),
    }
}

/// Goes by the name, such as `s3`, and not by what the server reports.
fn zone_of(name: &str) -> &'static str {
    name[1..].parse().map_or("", |number: usize| ZONES[number])
}
