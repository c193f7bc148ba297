//! Keeps a copy of a server's data directory from taking the place of a server that still runs.
//!
//! Both would have one id and one vote, and the others would follow whichever has greeted them last. So of two that
//! run, the one that the membership lists keeps its place, and the other ends as soon as it reaches that one.

use std::time::Duration;

use crate::bootstrap::greet::greeting;
use crate::inner::Inner;
use crate::known_peers::Direct;
use crate::member::Member;
use crate::network::frame::{Frame, Greeting};
use crate::network::method::Method;
use crate::network::peers::call;
use crate::start::StartError;

/// Without this file, the copy would start as soon as its original reboots.
const MARK: &str = "is-a-copy";
/// Only a server with a new address waits for this at its start, and only if its former address is silent.
const START_LIMIT: Duration = Duration::from_secs(5);
/// The same for a question that is repeated.
const ROUND_LIMIT: Duration = Duration::from_millis(800);

/// Call this before any other server has heard of the new address.
pub(crate) async fn refuse(inner: &Inner) -> Result<(), StartError> {
    let Some(original) = listed_elsewhere(inner) else { return Ok(()) };
    let mark = inner.options.raft_dir().join(MARK);
    // A mark that cannot be read is a mark.
    let is_unmarked =
        inner.options.disk().read(&mark).is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound);
    if is_unmarked && !is_another(inner, &original, &inner.me, START_LIMIT).await {
        return Ok(());
    }
    Err(mark_as_copy_of(inner, original))
}

/// Ends a running server if another with its id has its place. One of the two may have been out of reach at the start.
pub(crate) async fn give_way(inner: &Inner) {
    if let Some(holder) = named_elsewhere(inner).or_else(|| listed_elsewhere(inner))
        && is_another(inner, &holder, &inner.me, ROUND_LIMIT).await
    {
        (inner.options.fatal)(&mark_as_copy_of(inner, holder).to_string());
    }
}

/// Why the leader does not move a member to the address that it asks for, if it does not.
pub(crate) async fn objection(inner: &Inner, listed: &Member, asking: &Member) -> Option<String> {
    let is_held = listed.rpc_addr != asking.rpc_addr
        && asking.rpc_addr != inner.me.rpc_addr
        && (listed.id == inner.me.id || is_another(inner, listed, asking, ROUND_LIMIT).await);
    is_held.then(|| format!("it is a copy of server {}, which runs at {}", listed.name, listed.rpc_addr))
}

/// True if the leader's greeting names this server at another address.
pub(crate) fn is_named_elsewhere(inner: &Inner) -> bool {
    named_elsewhere(inner).is_some()
}

fn listed_elsewhere(inner: &Inner) -> Option<Member> {
    let membership = inner.machine.current().membership;
    membership
        .membership()
        .get_node(&inner.me.id)
        .filter(|listed| listed.rpc_addr != inner.me.rpc_addr)
        .cloned()
}

/// The log of a server whose copy has taken its place does not say so.
fn named_elsewhere(inner: &Inner) -> Option<Member> {
    let cluster = inner.identity.cluster_id();
    let direct = inner.known.all().into_iter().filter_map(|peer| peer.direct).filter(Direct::is_fresh);
    let named = direct.filter(|direct| direct.cluster == cluster).flat_map(|Direct { greeting, .. }| {
        let leads = greeting.leader.as_ref().is_some_and(|leader| leader.id == greeting.me.id);
        greeting.known.into_iter().filter(move |_| leads).chain(greeting.leader)
    });
    named.into_iter().find(|named| named.id == inner.me.id && named.rpc_addr != inner.me.rpc_addr)
}

/// True if a server with that id answers at the `listed` address. A machine with two addresses may be `asking` itself.
async fn is_another(inner: &Inner, listed: &Member, asking: &Member, limit: Duration) -> bool {
    let reply: Result<Frame<Greeting>, _> =
        call(&inner.peers, &listed.rpc_addr, 0, Method::Greet, greeting(inner), limit).await;
    reply.is_ok_and(|Frame { body, cluster, .. }| {
        body.me.id == listed.id
            && body.me.rpc_addr != asking.rpc_addr
            && cluster == inner.identity.cluster_id()
    })
}

fn mark_as_copy_of(inner: &Inner, original: Member) -> StartError {
    let (disk, dir) = (inner.options.disk(), inner.options.raft_dir());
    let mark = dir.join(MARK);
    if let Err(error) = disk.create(&mark).and_then(|_| disk.sync_dir(&dir)) {
        tracing::warn!(%error, "cannot mark this data directory as a copy");
    }
    StartError::Copy { name: original.name, address: original.rpc_addr, mark }
}
