//! The proxy in front of a server's RPC port, inside its container. It needs no kernel module and no capability.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::net::TcpListener;

use super::proxy::{End, Links};

/// The file that holds the relay's [`Order`] as JSON.
pub const ORDER_FILE: &str = "/tmp/relay.json";
/// The port that the server advertises, and the one that it listens on, as in `deploy/config/behind-relay.hcl`.
const PORTS: (u16, u16) = (4647, 4657);
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// What happens to the connections that some hosts open to this server, in both directions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    pub hosts: Vec<IpAddr>,
    pub spoil: Spoil,
}

/// What is wrong with a link.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Spoil {
    #[default]
    Nothing,
    Slow {
        mbit_per_second: u32,
        round_trip_ms: u64,
    },
    /// Nothing passes, and no connection is closed.
    Cut,
    /// As `Cut`, but the relay first closes all its connections, so that the callers notice at once.
    TurnAway,
}

/// Relays until the process ends.
///
/// # Errors
/// If the port is taken.
pub async fn run() -> anyhow::Result<()> {
    let links = Links::between_hosts();
    let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, PORTS.0)).await?;
    links.serve(0, listener, (Ipv4Addr::LOCALHOST, PORTS.1).into());
    let mut in_force = Order::default();
    loop {
        // The file is missing before the first fault, and incomplete while it is written.
        let order =
            std::fs::read(ORDER_FILE).ok().and_then(|text| serde_json::from_slice::<Order>(&text).ok());
        if let Some(order) = order.filter(|order| *order != in_force) {
            obey(&links, &order);
            in_force = order;
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

fn obey(links: &Links, order: &Order) {
    let both_ways = |host: &IpAddr| [(End::Host(*host), End::Server(0)), (End::Server(0), End::Host(*host))];
    let spoiled = || order.hosts.iter().flat_map(both_ways);
    links.heal();
    match order.spoil {
        Spoil::Nothing => {}
        Spoil::Slow { mbit_per_second, round_trip_ms } => {
            links.slow(spoiled(), mbit_per_second);
            links.delay(spoiled(), Duration::from_millis(round_trip_ms / 2));
        }
        Spoil::Cut => links.cut(spoiled()),
        Spoil::TurnAway => {
            links.cut(spoiled());
            links.reset();
        }
    }
}
