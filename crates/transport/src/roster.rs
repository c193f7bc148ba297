//! Lets a server refuse a peer whose certificate is valid, but which is no longer a member.

use futures::future::BoxFuture;

use crate::Role;

/// Certificates are in DER, and the handshake has verified them.
pub trait Roster: Send + Sync {
    /// Decides on a new caller, and may first ask other servers.
    fn admits<'a>(&'a self, certificate: &'a [u8], role: Role) -> BoxFuture<'a, bool>;

    /// False if this server knows that the peer is no member.
    fn tolerates(&self, certificate: &[u8], role: Role) -> bool;
}
