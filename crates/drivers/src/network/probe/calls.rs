//! The calls that a test endpoint makes from its bridge, all at once.

use std::net::SocketAddr;

use futures::future::join_all;
use tokio::net::UdpSocket;
use tokio::time::timeout;

use super::echo::{self, PATIENCE, returns};
use super::endpoint::TestEndpoint;
use super::fault::Call;
use super::outside::Outside;
use super::{PublicPort, Resolver, is_own_address};
use crate::firewall::advice::Maker;
use crate::network::bridges::BRIDGE_MODE;

const DNS_PORT: u16 = 53;
/// A DNS message without a question. The agent refuses it at once, and asks neither a server nor another resolver.
const EMPTY_QUESTION: [u8; 12] = [0; 12];
const QUESTIONS: u32 = 4;
/// The ports of one bridge that are called as a visitor would.
const PUBLIC_PORTS_MAX: usize = 32;

pub(super) struct Targets<'a> {
    pub(super) resolver: Resolver,
    pub(super) servers: &'a [SocketAddr],
    pub(super) public_ports: &'a [PublicPort],
    /// A port in the machine's own network.
    pub(super) host_port: SocketAddr,
    pub(super) outside: Option<&'a Outside>,
}

pub(super) struct Seen {
    pub(super) failed: Vec<Call>,
    /// The public ports that answer the machine itself, and no visitor.
    pub(super) closed: Vec<PublicPort>,
    /// Packets have passed without the change of address that the engine's rules make.
    pub(super) lacks_translation: bool,
}

pub(super) async fn make(
    from: &TestEndpoint,
    Targets { resolver, servers, public_ports, host_port, outside }: &Targets<'_>,
) -> Seen {
    // Each result is `None` for a call that is not made.
    let call = async |target: Option<SocketAddr>| {
        let target = target.filter(|target| from.may_call(*target))?;
        Some(returns(from.namespace.tcp(target), target, 1).await)
    };
    let from_outside = async {
        let (outside, target) = ((*outside)?, from.published.filter(|_| from.described.translates)?);
        Some(returns(outside.namespace.tcp(target), target, 1).await)
    };
    let (own_port, host_port, resolver, server, to_outside, from_outside, closed) = tokio::join!(
        call(from.published),
        call(Some(*host_port)),
        ask_resolver(from, *resolver),
        call_server(from, servers),
        call(outside.map(|outside| outside.address)),
        from_outside,
        closed_to_visitors(from, public_ports, *outside),
    );
    let is_remote = server.is_some_and(|(address, _)| !is_own_address(address.ip()));
    let results = [
        (Call::OwnPort, own_port),
        (Call::HostPort, host_port),
        (Call::Resolver, resolver),
        (
            if is_remote { Call::RemoteServer } else { Call::LocalServer },
            server.map(|(_, is_reached)| is_reached),
        ),
        // A firewall may name the devices that it forwards to, so a real machine is the better witness.
        (Call::Outside, to_outside.filter(|_| !is_remote)),
    ];
    // Without its rules, Docker's proxy takes the call and shows the container an address of the machine.
    let lacks_translation = outside.filter(|_| from.described.translates).is_some_and(|outside| {
        to_outside == Some(true) && !outside.echo.was_called_by(outside.gateway.into())
            || from_outside == Some(true) && !from.echo.was_called_by(outside.address.ip())
    });
    let failed = results.into_iter().filter(|(_, result)| *result == Some(false)).map(|(call, _)| call);
    Seen { failed: failed.collect(), closed, lacks_translation }
}

/// Docker and the CNI plugins let visitors past a firewall's rules for forwarding, so a closed port of theirs is an
/// operator's choice. Podman does not, and `ufw allow` leaves its ports closed.
async fn closed_to_visitors(
    from: &TestEndpoint,
    ports: &[PublicPort],
    outside: Option<&Outside>,
) -> Vec<PublicPort> {
    let Some(outside) = outside.filter(|_| from.bridge.maker == Maker::Podman) else { return Vec::new() };
    let own = ports.iter().filter(|port| port.address.is_ipv4());
    let calls = own.take(PUBLIC_PORTS_MAX).map(async |port| {
        let is_up = connects(echo::socket(port.address), port.address).await;
        (is_up && !connects(outside.namespace.tcp(port.address), port.address).await).then_some(*port)
    });
    join_all(calls).await.into_iter().flatten().collect()
}

async fn connects(socket: std::io::Result<tokio::net::TcpSocket>, target: SocketAddr) -> bool {
    matches!(timeout(PATIENCE, async { socket?.connect(target).await }).await, Ok(Ok(_)))
}

/// Calls a server that the machine itself reaches, and one on another machine if there is one.
async fn call_server(from: &TestEndpoint, servers: &[SocketAddr]) -> Option<(SocketAddr, bool)> {
    let calls = servers.iter().filter(|server| from.may_call(**server)).map(async |server| {
        let is_up = connects(echo::socket(*server), *server).await;
        let is_reached = is_up && connects(from.namespace.tcp(*server), *server).await;
        is_up.then_some((*server, is_reached))
    });
    let results = join_all(calls).await.into_iter().flatten();
    results.max_by_key(|(server, is_reached)| (!is_own_address(server.ip()), *is_reached))
}

async fn ask_resolver(from: &TestEndpoint, resolver: Resolver) -> Option<bool> {
    if resolver == Resolver::Absent || !from.bridge.modes.contains(&BRIDGE_MODE) {
        return None;
    }
    let address = SocketAddr::new(from.described.gateway?.addr(), DNS_PORT);
    let imitation =
        if resolver == Resolver::Imitated { Some(UdpSocket::bind(address).await.ok()?) } else { None };
    let answering = async {
        while let Some(socket) = &imitation
            && let Ok((_, asker)) = socket.recv_from(&mut [0; 1]).await
        {
            let _ = socket.send_to(&EMPTY_QUESTION, asker).await;
        }
        std::future::pending().await
    };
    let socket = from.namespace.udp().ok()?;
    let asking = async {
        for _ in 0..QUESTIONS {
            let _ = socket.send_to(&EMPTY_QUESTION, address).await;
            if matches!(timeout(PATIENCE / QUESTIONS, socket.recv(&mut [0; 1])).await, Ok(Ok(_))) {
                return true;
            }
        }
        false
    };
    Some(tokio::select! { is_answered = asking => is_answered, never = answering => never })
}
