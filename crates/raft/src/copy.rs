//! Keeps a copy of a server's data directory from taking the place of a server that still runs.
//!
//! Both would have one id and one vote, and the others would follow whichever has greeted them last.

use std::time::Duration;

use crate::bootstrap::greet::greeting;
use crate::inner::Inner;
use crate::network::frame::{Frame, Greeting};
use crate::network::method::Method;
use crate::network::peers::call;
use crate::start::StartError;

/// Without this file, the copy would start as soon as its original reboots.
const MARK: &str = "is-a-copy";
/// Only a server with a new address waits for this, and only if its former address is silent.
const ANSWER_LIMIT: Duration = Duration::from_secs(5);

/// Call this before any other server has heard of the new address.
pub(crate) async fn refuse(inner: &Inner) -> Result<(), StartError> {
    let membership = inner.machine.current().membership;
    let listed = membership.membership().get_node(&inner.me.id);
    let Some(original) = listed.filter(|listed| listed.rpc_addr != inner.me.rpc_addr) else { return Ok(()) };
    let disk = inner.options.disk();
    let dir = inner.options.raft_dir();
    let mark = dir.join(MARK);
    // A mark that cannot be read is a mark.
    if disk.read(&mark).is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound) {
        let reply: Result<Frame<Greeting>, _> =
            call(&inner.peers, &original.rpc_addr, 0, Method::Greet, greeting(inner), ANSWER_LIMIT).await;
        let cluster = inner.identity.cluster_id();
        if !reply.is_ok_and(|frame| frame.body.me.id == inner.me.id && frame.cluster == cluster) {
            return Ok(());
        }
        if let Err(error) = disk.create(&mark).and_then(|_| disk.sync_dir(&dir)) {
            tracing::warn!(%error, "cannot mark this data directory as a copy");
        }
    }
    Err(StartError::Copy { name: original.name.clone(), address: original.rpc_addr.clone(), mark })
}
