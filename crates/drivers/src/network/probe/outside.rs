//! A namespace that stands for another machine, so that a cluster of one can test the way out of a bridge without
//! calling a stranger. The firewall treats its packets like those of any device that it does not know.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use runtime::Mint;

use super::echo::Echo;
use super::namespace::{Namespace, ip};

/// The end of the range that RFC 2544 sets aside for tests of networks.
const RANGE: [u8; 3] = [198, 19, 255];
const PORT: u16 = 443;

/// Its link goes when this is dropped.
pub(super) struct Outside {
    pub(super) namespace: Namespace,
    pub(super) echo: Echo,
    pub(super) address: SocketAddr,
    /// The machine's address on the link.
    pub(super) gateway: Ipv4Addr,
}

impl Outside {
    pub(super) async fn make() -> io::Result<Outside> {
        // Several agents may share a machine.
        let pair = Mint::random().below(127) as u8;
        let [gateway, own] = [0, 1].map(|end| Ipv4Addr::new(RANGE[0], RANGE[1], RANGE[2], 2 * pair + end));
        // Network managers leave devices with such a name alone.
        let device = format!("vethdrover{pair}");
        let namespace = Namespace::new()?;
        let made = runtime::task::spawn_blocking(move || {
            namespace.inside(|| {
                ip(&format!("link add eth0 up type veth peer name {device} netns {}", std::process::id()))?;
                ip(&format!("address add {own}/31 dev eth0"))?;
                ip(&format!("route add default via {gateway}"))
            })?;
            ip(&format!("address add {gateway}/31 dev {device}"))?;
            ip(&format!("link set {device} up")).map(|_| namespace)
        });
        let namespace = made.await??;
        let address = SocketAddr::from((own, PORT));
        let echo = Echo::listen(namespace.tcp(address)?, address)?;
        Ok(Outside { namespace, echo, address, gateway })
    }
}
