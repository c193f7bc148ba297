//! Servers this one has heard of: directly, or from others. Bounded, in memory only.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::member::Member;
use crate::network::frame::Greeting;

/// More servers than any cluster has.
const MAX_KNOWN: usize = 64;
/// A greeting older than this is ignored.
const FRESH: Duration = Duration::from_secs(5);

#[derive(Debug, Clone)]
pub(crate) struct Peer {
    pub(crate) member: Member,
    /// `None` if only other servers named this peer.
    pub(crate) direct: Option<Direct>,
}

/// A peer's last greeting.
#[derive(Debug, Clone)]
pub(crate) struct Direct {
    pub(crate) greeting: Greeting,
    pub(crate) cluster: Option<String>,
    pub(crate) heard: Instant,
}

impl Direct {
    pub(crate) fn is_fresh(&self) -> bool {
        self.heard.elapsed() < FRESH
    }
}

#[derive(Debug, Default)]
pub(crate) struct KnownPeers {
    peers: Mutex<BTreeMap<u64, Peer>>,
}

impl KnownPeers {
    /// Records a greeting and the servers that it names, except `me`.
    pub(crate) fn heard(&self, me: u64, greeting: Greeting, cluster: Option<String>) {
        let mut peers = self.peers.lock();
        for member in &greeting.known {
            let taken = peers.values().any(|peer| peer.member.rpc_addr == member.rpc_addr);
            if member.id != me && !taken && peers.len() < MAX_KNOWN {
                peers.entry(member.id).or_insert(Peer { member: member.clone(), direct: None });
            }
        }
        let member = greeting.me.clone();
        if member.id == me {
            return;
        }
        // A new id at a known address means that the old server was wiped.
        peers.retain(|id, peer| *id == member.id || peer.member.rpc_addr != member.rpc_addr);
        if peers.len() < MAX_KNOWN || peers.contains_key(&member.id) {
            let direct = Some(Direct { greeting, cluster, heard: Instant::now() });
            peers.insert(member.id, Peer { member, direct });
        }
    }

    pub(crate) fn all(&self) -> Vec<Peer> {
        self.peers.lock().values().cloned().collect()
    }

    pub(crate) fn members(&self) -> Vec<Member> {
        self.peers.lock().values().map(|peer| peer.member.clone()).collect()
    }
}
