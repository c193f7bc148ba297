//! Says whether the firewall may have changed, so that an idle node need not read it at each look.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::fd::{AsRawFd, OwnedFd};
use std::time::Duration;

use nix::sys::socket::{
    AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockProtocol, SockType, bind, recv, send, socket,
};
use tokio::net::UdpSocket;
use tokio::time::Instant;

/// The legacy variant of iptables does not count its changes.
const READ_EVERY: Duration = Duration::from_secs(30);
/// `NFT_MSG_GETGEN` and `NFT_MSG_NEWGEN`, in the subsystem of nftables.
const QUESTION: u16 = 0x0a10;
const ANSWER: u16 = 0x0a0f;
const NLM_F_REQUEST: u16 = 1;
/// The bit of `NFNLGRP_NFTABLES` among the multicast groups.
const NFTABLES_GROUP: u32 = 1 << 6;

#[derive(Default)]
pub(crate) struct Changes {
    uses_nftables: Option<bool>,
    last: Option<(Instant, Option<u32>)>,
}

impl Changes {
    /// True if it may have changed since this was last true.
    pub(crate) async fn take(&mut self) -> bool {
        if self.uses_nftables.is_none() {
            let version = super::run("iptables", &["--version"], "").await;
            self.uses_nftables = Some(version.is_ok_and(|text| text.contains("nf_tables")));
        }
        let now = generation();
        let counts_all = self.uses_nftables == Some(true) && now.is_some();
        let is_due =
            self.last.is_none_or(|(at, then)| then != now || !counts_all && at.elapsed() >= READ_EVERY);
        if is_due {
            self.last = Some((Instant::now(), now));
        }
        is_due
    }
}

/// The kernel's messages about changes to nftables. There are none if it refuses the subscription.
pub(crate) struct Notifications(Option<UdpSocket>);

impl Notifications {
    pub(crate) fn subscribe() -> Notifications {
        let subscribed =
            netlink().filter(|link| bind(link.as_raw_fd(), &NetlinkAddr::new(0, NFTABLES_GROUP)).is_ok());
        // Tokio has no type for netlink, whose datagrams are read like those of UDP.
        Notifications(subscribed.and_then(|link| UdpSocket::from_std(link.into()).ok()))
    }

    /// Waits for a change, and discards the messages that have arrived so far. Cancel-safe.
    pub(crate) async fn next(&self) {
        let Some(link) = &self.0 else { return std::future::pending().await };
        // An error says that the kernel has dropped messages for lack of space, so it tells of a change too.
        let _ = link.recv(&mut [0]).await;
        while link.try_recv(&mut [0]).is_ok() {}
    }
}

/// Differs when the rules do. Unlike the kernel's count, it is the same again after a task has come and gone.
pub(crate) async fn digest() -> u64 {
    let mut hasher = DefaultHasher::new();
    super::run("nft", &["--stateless", "--terse", "list", "ruleset"], "").await.ok().hash(&mut hasher);
    let saved = super::run("iptables-save", &[], "").await.unwrap_or_default();
    // Its comments have the time, and each chain's line ends with counts of packets.
    for line in saved.lines().filter(|line| !line.starts_with('#')) {
        line.split(" [").next().hash(&mut hasher);
    }
    hasher.finish()
}

/// The kernel's count of the changes to nftables.
fn generation() -> Option<u32> {
    let link = netlink()?;
    // Both messages begin with 20 bytes of headers. The count is the value of the answer's first attribute.
    let request =
        [&20_u32.to_ne_bytes()[..], &QUESTION.to_ne_bytes(), &NLM_F_REQUEST.to_ne_bytes(), &[0; 12]].concat();
    send(link.as_raw_fd(), &request, MsgFlags::MSG_DONTWAIT).ok()?;
    let mut answer = [0; 28];
    let length = recv(link.as_raw_fd(), &mut answer, MsgFlags::MSG_DONTWAIT).ok()?;
    let count = u32::from_be_bytes(*answer.last_chunk()?);
    (length == answer.len() && answer[4..6] == ANSWER.to_ne_bytes()).then_some(count)
}

fn netlink() -> Option<OwnedFd> {
    let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
    socket(AddressFamily::Netlink, SockType::Raw, flags, SockProtocol::NetlinkNetFilter).ok()
}
