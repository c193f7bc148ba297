//! Says whether the firewall may have changed, so that an idle node need not read it at each look.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::fd::AsRawFd;
use std::time::Duration;

use nix::sys::socket::{AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, send, socket};
use tokio::time::Instant;

/// The legacy variant of iptables does not count its changes.
const READ_EVERY: Duration = Duration::from_secs(30);
/// `NFT_MSG_GETGEN` and `NFT_MSG_NEWGEN`, in the subsystem of nftables.
const QUESTION: u16 = 0x0a10;
const ANSWER: u16 = 0x0a0f;
const NLM_F_REQUEST: u16 = 1;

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
    let link =
        socket(AddressFamily::Netlink, SockType::Raw, SockFlag::SOCK_CLOEXEC, SockProtocol::NetlinkNetFilter)
            .ok()?;
    // Both messages begin with 20 bytes of headers. The count is the value of the answer's first attribute.
    let request =
        [&20_u32.to_ne_bytes()[..], &QUESTION.to_ne_bytes(), &NLM_F_REQUEST.to_ne_bytes(), &[0; 12]].concat();
    send(link.as_raw_fd(), &request, MsgFlags::MSG_DONTWAIT).ok()?;
    let mut answer = [0; 28];
    let length = recv(link.as_raw_fd(), &mut answer, MsgFlags::MSG_DONTWAIT).ok()?;
    let count = u32::from_be_bytes(*answer.last_chunk()?);
    (length == answer.len() && answer[4..6] == ANSWER.to_ne_bytes()).then_some(count)
}
