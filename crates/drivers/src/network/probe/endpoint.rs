//! A network on a bridge with one published port, made as for a task. No program runs in it.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use model::resources::AllocatedPort;
use model::{AllocId, NodeId};
use tokio::time::timeout;

use super::echo::Echo;
use super::fault::{Fault, Trouble};
use super::namespace::Namespace;
use crate::cni::Attachment;
use crate::cni::footprint::bridge_index;
use crate::cni::forwarding::overlap;
use crate::docker::Docker;
use crate::docker::bridge::EngineBridge;
use crate::docker::test_endpoint::TestEndpointError;
use crate::firewall::advice::Maker;
use crate::network::Networks;
use crate::network::bridges::Bridge;

/// An engine that takes longer to start a container is not tested this time.
const START_LIMIT: Duration = Duration::from_secs(30);

pub(super) struct TestEndpoint {
    pub(super) bridge: Bridge,
    pub(super) described: EngineBridge,
    pub(super) namespace: Namespace,
    pub(super) echo: Echo,
    /// `None` if no call can reach its port.
    pub(super) published: Option<SocketAddr>,
    attachment: Option<(Attachment, AllocId)>,
}

impl TestEndpoint {
    pub(super) fn fault(&self, trouble: Trouble) -> Fault {
        Fault::of_bridge(&self.bridge, &self.described.device, trouble)
    }

    /// Whether it has an address of the target's family, and does not have the target's address itself.
    pub(super) fn may_call(&self, target: SocketAddr) -> bool {
        let has_family =
            if target.is_ipv4() { self.described.gateway.is_some() } else { self.described.has_ipv6 };
        has_family && !target.ip().is_loopback()
    }
}

impl Networks {
    /// Returns no test endpoint if the bridge cannot be tested, and a fault if a task could not start either.
    pub(super) async fn endpoint(
        &self,
        bridge: &Bridge,
        address: SocketAddr,
        node: NodeId,
    ) -> (Option<TestEndpoint>, Vec<Fault>) {
        let Some(described) = self.describe(bridge).await else { return (None, Vec::new()) };
        if let Some(overlap) = overlap(&self.cni).filter(|_| bridge.maker == Maker::Cni) {
            return (None, vec![Fault::of_bridge(bridge, &described.device, Trouble::Overlap(overlap))]);
        }
        let port = AllocatedPort {
            value: address.port(),
            host_ip: address.ip().to_string(),
            ..AllocatedPort::default()
        };
        let (mut trouble, mut attachment) = (None, None);
        let namespace = match &bridge.engine {
            Some((engine, _)) => {
                let started = timeout(
                    START_LIMIT,
                    start_container(engine, bridge.maker, &described, &port, &mut trouble),
                )
                .await;
                started.unwrap_or_else(|_| Err("its engine is too slow".to_owned()))
            }
            None => self.attach(AllocId(node.0), &port).await.map(|(namespace, attached)| {
                attachment = Some((attached, AllocId(node.0)));
                namespace
            }),
        };
        let is_published =
            trouble.is_none() && !address.ip().is_loopback() && (address.is_ipv4() || described.has_ipv6);
        let faults =
            Vec::from_iter(trouble.map(|trouble| Fault::of_bridge(bridge, &described.device, trouble)));
        // A socket for IPv6 takes both families.
        let any =
            if described.has_ipv6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
        let inner = SocketAddr::new(any, address.port());
        let listening = namespace.and_then(|namespace| {
            let echo = namespace.tcp(inner).and_then(|socket| Echo::listen(socket, inner));
            Ok((echo.map_err(|error| error.to_string())?, namespace))
        });
        match listening {
            Ok((echo, namespace)) => {
                let published = is_published.then_some(address);
                (
                    Some(TestEndpoint {
                        bridge: bridge.clone(),
                        described,
                        namespace,
                        echo,
                        published,
                        attachment,
                    }),
                    faults,
                )
            }
            Err(why) => {
                tracing::info!(bridge = described.device, why, "cannot test the bridge");
                self.disconnect(bridge, attachment).await;
                (None, faults)
            }
        }
    }

    pub(super) async fn remove_endpoint(&self, endpoint: TestEndpoint) {
        self.disconnect(&endpoint.bridge, endpoint.attachment).await;
    }

    async fn attach(&self, id: AllocId, port: &AllocatedPort) -> Result<(Namespace, Attachment), String> {
        let namespace = Namespace::new().map_err(|error| error.to_string())?;
        let _changing = self.shared.changing.read().await;
        self.cni
            .attach_test_endpoint(id, namespace.path(), port)
            .await
            .map(|attachment| (namespace, attachment))
    }

    async fn disconnect(&self, bridge: &Bridge, attachment: Option<(Attachment, AllocId)>) {
        if let Some((engine, _)) = &bridge.engine {
            let _ = timeout(START_LIMIT, engine.remove_endpoint()).await;
        }
        if let Some((attachment, id)) = attachment {
            let _changing = self.shared.changing.read().await;
            self.cni.release(&attachment, id).await;
        }
    }
}

/// After the trouble [`Trouble::RulesGone`], the container runs without its port.
async fn start_container(
    engine: &Docker,
    maker: Maker,
    EngineBridge { mode, device, translates, .. }: &EngineBridge,
    port: &AllocatedPort,
    trouble: &mut Option<Trouble>,
) -> Result<Namespace, String> {
    if engine.is_rootless().await.map_err(|error| error.to_string())? {
        return Err("its engine is rootless".to_owned());
    }
    let mut started = engine.start_endpoint(mode, Some(port)).await;
    if let (Err(TestEndpointError::Start(why)), Maker::Docker) = (&started, maker) {
        tracing::warn!(why, "Docker cannot start a container with a published port");
        started = engine.start_endpoint(mode, None).await;
        *trouble = started.is_ok().then_some(Trouble::RulesGone);
    }
    let is_here = nix::net::if_::if_nametoindex(device.as_str()).is_ok();
    // If a container starts without the device, the engine runs in another network than the agent.
    if *translates
        && bridge_index(device).is_none()
        && (is_here || matches!(started, Err(TestEndpointError::Start(_))))
    {
        *trouble = Some(Trouble::BridgeGone);
        return Err("it is gone or down".to_owned());
    }
    let path = started.map_err(|error| error.to_string())?.filter(|_| is_here);
    let path = path.ok_or("the agent cannot see the engine's containers")?;
    let namespace = Namespace::open(&path).map_err(|error| error.to_string())?;
    if maker != Maker::Podman {
        return Ok(namespace);
    }
    // A container of Podman can call the ports of others, and without this not its own.
    let turned = runtime::task::spawn_blocking(move || namespace.turn_hairpin_on().map(|()| namespace)).await;
    turned.unwrap_or_else(|error| Err(error.into())).map_err(|error| error.to_string())
}
