//! Lets other machines reach the bridge's ports where the firewall drops forwarded packets by default.
//!
//! The `firewall` plugin accepts only what an allocation sends and the answers to it. It first calls a chain that it
//! leaves to the operator. The agent's rule stands behind that call and not in that chain, where it would come before
//! every rule that the operator appends later.

use ipnet::IpNet;
use runtime::network::{default_device, devices, is_local_device};
use tokio::sync::Mutex;

use super::Settings;
use super::rules::FORWARD;
use crate::firewall::{FirewallError, iptables};

/// The operator's chain, which has Nomad's name.
pub(crate) const CHAIN: &str = "NOMAD-ADMIN";

/// Allocations start at the same time, and each looks for the rule before it adds it.
static CHANGING: Mutex<()> = Mutex::const_new(());

/// Why the firewall lacks the rule.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ForwardingError {
    #[error("cannot add the bridge's rule to {FORWARD}: {0}")]
    Firewall(#[from] FirewallError),
    #[error(transparent)]
    Overlap(#[from] Overlap),
}

/// Such a bridge would take addresses away from the machine's own network, often that of its gateway.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "The bridge's subnet {subnet} is also that of {device}. Set client.bridge_network_subnet to a free range, such as \
     172.27.64.0/20, and restart the agent"
)]
pub struct Overlap {
    subnet: String,
    device: String,
}

/// Finds another device with an address in the bridge's subnet.
pub(crate) fn overlap(settings: &Settings) -> Option<Overlap> {
    let (gateway, default) = (crate::network::gateway(&settings.subnet, "")?, default_device());
    let (device, _) = devices().ok()?.into_iter().find(|(device, addresses)| {
        // One with the gateway's own address is a former bridge, which leads to no other machine.
        let is_in_use = |own: &IpNet| own.addr() != gateway.addr() || Some(device) == default.as_ref();
        *device != settings.bridge
            && addresses.iter().any(|own| gateway.contains(&own.addr()) && is_in_use(own))
    })?;
    Some(Overlap { subnet: settings.subnet.clone(), device })
}

/// Appends the rules that accept packets for the bridge's subnets, unless the chain has them.
pub(crate) async fn accept(settings: &Settings) -> Result<(), ForwardingError> {
    overlap(settings).map_or(Ok(()), Err)?;
    let _changing = CHANGING.lock().await;
    for subnet in settings.subnets() {
        if subnet.contains(':') {
            keep_router_announcements();
        }
        accept_for(&settings.bridge, subnet).await?;
    }
    Ok(())
}

/// The plugins turn IPv6 forwarding on. The kernel then ignores routers unless it is told otherwise, and a machine that
/// has its default route from one would lose it.
#[expect(clippy::disallowed_methods, reason = "the paths are in /proc")]
fn keep_router_announcements() {
    let devices = std::fs::read_dir("/proc/sys/net/ipv6/conf").into_iter().flatten().flatten();
    // No task may become the machine's router, also not on a bridge that is made later.
    let default = default_device();
    let is_outward = |name: &str| {
        Some(name) == default.as_deref()
            || !matches!(name, "all" | "default" | "lo") && !is_local_device(name)
    };
    for device in devices.filter(|device| is_outward(&device.file_name().to_string_lossy())) {
        let is = |name: &str, value: &[u8]| {
            std::fs::read(device.path().join(name)).is_ok_and(|now| now.starts_with(value))
        };
        if is("forwarding", b"0")
            && is("accept_ra", b"1")
            && let Err(error) = std::fs::write(device.path().join("accept_ra"), "2")
        {
            tracing::warn!(device = ?device.file_name(), %error, "the device will ignore its IPv6 router");
        }
    }
}

async fn accept_for(bridge: &str, subnet: &str) -> Result<(), FirewallError> {
    let is_v6 = subnet.contains(':');
    let rule = ["-o", bridge, "-d", subnet, "-j", "ACCEPT"];
    let run = async |action: &str, rule: &[&str]| iptables(is_v6, &[&[action, FORWARD], rule].concat()).await;
    if run("--check", &rule).await.is_ok() {
        return Ok(());
    }
    // This fails if the chain exists. Any other failure shows again in the next step.
    let _ = run("--new-chain", &[]).await;
    run("--append", &rule).await.map(drop)
}
