//! Takes a server that is about to stop out of the membership, so that the others need no majority with it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::rt::WatchReceiver;
use tokio::time::{sleep, timeout};
use tonic::Status;

use crate::inner::Inner;
use crate::leadership::members_of;
use crate::membership::MemberError;
use crate::network::method::Method;
use crate::network::peers::call;
use crate::transfer::transfer;

/// Less than the 30 s and more that service managers give a process to end.
const LIMIT: Duration = Duration::from_secs(20);
const CALL_LIMIT: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(200);

/// A leader hands over first. The server joins again at its next start, and not before.
pub(crate) async fn depart(inner: &Inner) -> Result<(), MemberError> {
    inner.departing.store(true, Ordering::Release);
    let mut obstacle = "there is no leader".to_owned();
    let attempts = async {
        for attempt in 0.. {
            let mut others = members_of(&inner.core.metrics().borrow_watched());
            others.retain(|member| member.voter && member.id != inner.me.id);
            if others.is_empty() {
                return Err(MemberError::LastVoter);
            }
            match inner.leader() {
                Some(leader) if leader.id == inner.me.id => {
                    if let Err(error) = transfer(inner, others[attempt % others.len()].id).await {
                        obstacle = error.to_string();
                    }
                }
                Some(leader) => {
                    let (address, me) = (&leader.rpc_addr, inner.me.id);
                    let asked: Result<(), Status> =
                        call(&inner.peers, address, leader.id, Method::Depart, me, CALL_LIMIT).await;
                    match asked {
                        Ok(()) => break,
                        Err(status) => obstacle = status.message().to_owned(),
                    }
                }
                None => {}
            }
            sleep(PAUSE).await;
        }
        Ok(())
    };
    let outcome = timeout(LIMIT, attempts).await;
    outcome.unwrap_or(Err(MemberError::Unfinished(obstacle)))
}
