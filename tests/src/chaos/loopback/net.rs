//! The network between servers: an in-process proxy, or network namespaces.

use std::time::Duration;

use crate::fault::namespace::Hosts;
use crate::fault::proxy::{End, Link, Links};

pub(super) enum Net {
    /// The processes level.
    Proxy(Links),
    /// The namespaces level.
    Kernel(Hosts),
}

impl Net {
    /// Assigns a process to a link endpoint.
    pub(super) fn assign(&self, process: u32, end: End) {
        if let Net::Proxy(links) = self {
            links.assign(process, end);
        }
    }

    pub(super) fn cut(&self, links: Vec<Link>) -> anyhow::Result<()> {
        match self {
            Net::Proxy(proxy) => proxy.cut(links),
            Net::Kernel(hosts) => hosts.cut(&links)?,
        }
        Ok(())
    }

    pub(super) fn heal(&self) -> anyhow::Result<()> {
        match self {
            Net::Proxy(proxy) => proxy.heal(),
            Net::Kernel(hosts) => hosts.heal()?,
        }
        Ok(())
    }

    /// Has no effect at the namespaces level.
    pub(super) fn delay(&self, link: Link, by: Duration) {
        if let Net::Proxy(links) = self {
            links.delay([link], by);
        }
    }

    pub(super) fn reset(&self) {
        if let Net::Proxy(links) = self {
            links.reset();
        }
    }
}
