//! Keeps the table of nftables that closes private ports to visitors, and the cloud's metadata service to bridges.
//!
//! The table outlasts the agent, because the tasks do. See `docs/internals/network-guard.md`.

mod rules;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::net::IpAddr;

use sorting::Inserted;

use crate::firewall::changes::{Changes, Notifications};
use crate::firewall::{FirewallError, run};
pub use rules::{CLOUD_METADATA, Opening, PrivatePorts, Protocol, Rules};

/// The table of a machine from `cluster init` or `join`, which has only one agent.
pub const MACHINE_TABLE: &str = "drover-private";

pub struct Guard {
    table: String,
    changes: Changes,
    state: State,
}

enum State {
    Unknown,
    Absent,
    /// `listed` is how nft has printed the rules.
    Written {
        rules: Box<Rules>,
        listed: String,
        notifications: Notifications,
    },
}

impl Guard {
    pub fn new(table: String) -> Guard {
        Guard { table, changes: Changes::default(), state: State::Unknown }
    }

    /// Writes the rules unless they are in force. Rules that close nothing need no table.
    ///
    /// # Errors
    /// `nft` is missing, or refuses them.
    pub async fn keep(&mut self, rules: Rules) -> Result<(), FirewallError> {
        if rules == Rules::default() {
            if !matches!(self.state, State::Absent) {
                remove(&self.table).await?;
            }
            self.state = State::Absent;
            return Ok(());
        }
        if let State::Written { rules: written, listed, .. } = &self.state
            && **written == rules
            && (!self.changes.take().await || list(&self.table).await.is_ok_and(|now| now == *listed))
        {
            return Ok(());
        }
        self.state = State::Unknown;
        // This comes first, so that it also hears of a flush right after the write.
        let notifications = Notifications::subscribe();
        run("nft", &["--file", "-"], &rules.script(&self.table)).await?;
        self.state =
            State::Written { rules: Box::new(rules), listed: list(&self.table).await?, notifications };
        Ok(())
    }

    /// Waits until a program changes nftables, as a reload of the firewall does. Cancel-safe.
    pub async fn until_in_doubt(&self) {
        match &self.state {
            State::Written { notifications, .. } => notifications.next().await,
            State::Unknown | State::Absent => std::future::pending().await,
        }
    }

    /// The cluster's machines, as the table that an earlier agent has left names them.
    pub async fn machines_in_force(&self) -> BTreeSet<IpAddr> {
        let listed = list(&self.table).await.unwrap_or_default();
        let rules = listed.lines().map(str::trim).filter_map(|line| {
            line.strip_prefix("ip saddr ").or(line.strip_prefix("ip6 saddr "))?.strip_suffix(" accept")
        });
        rules.flat_map(|callers| callers.split([' ', ','])).filter_map(|word| word.parse().ok()).inserted()
    }
}

/// # Errors
/// The table exists, and `nft` refuses to delete it.
pub async fn remove(table: &str) -> Result<(), FirewallError> {
    if list(table).await.is_err() {
        return Ok(());
    }
    run("nft", &[&format!("delete table inet {table}")], "").await.map(drop)
}

async fn list(table: &str) -> Result<String, FirewallError> {
    run("nft", &[&format!("list table inet {table}")], "").await
}
