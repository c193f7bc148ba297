//! `operator`: run cluster-level tools for operators.

mod api;
mod attention;
mod autopilot;
mod debug;
mod gossip;
mod metrics;
mod raft;
mod rebalance;
mod root;
mod scheduler;
mod utilization;
mod whatif;

use crate::definition::Command;

pub(super) fn command(snapshot: Command, upgrade_check: Command) -> Command {
    let subcommands = vec![
        api::command(),
        attention::command(),
        autopilot::command(),
        debug::command(),
        gossip::command(),
        metrics::command(),
        raft::command(),
        rebalance::command(),
        root::command(),
        scheduler::command(),
        snapshot,
        upgrade_check,
        utilization::command(),
        whatif::command(),
        Command::unsupported("client-state"),
    ];
    Command::group("operator", "Run cluster-level tools for operators", subcommands)
}
