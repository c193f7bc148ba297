//! What the agent knows about its servers' ACLs. It checks no token itself: see `docs/internals/access-control.md`.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use jsonwebtoken::{Algorithm, DecodingKey};
use parking_lot::Mutex;
use proto::v1::{HttpRequestFrame, SessionAccess};
use workdir::{Loaded, StateFile};

/// Exists while the servers have ACLs on, so that an agent that starts without them stays closed.
const MARKER: &str = "acls-enabled";
/// Exists while they are known to have them off. Without either file, the agent stays closed too.
const OFF_MARKER: &str = "acls-disabled";

pub(crate) struct Access {
    on_marker: StateFile,
    off_marker: StateFile,
    /// From the last session; `None` with ACLs off.
    session: Mutex<Option<SessionAccess>>,
    has_learned: AtomicBool,
}

impl Access {
    pub(crate) fn load(state_dir: &Path) -> Self {
        let [on_marker, off_marker] = [MARKER, OFF_MARKER].map(|name| StateFile::new(state_dir, name));
        // A marker that cannot be read closes the agent until the next session writes it again.
        let may_be_on = !matches!(look_for(&on_marker), Loaded::Missing);
        let is_off = matches!(look_for(&off_marker), Loaded::Found(()));
        let session = Mutex::new(may_be_on.then(SessionAccess::default));
        Access { on_marker, off_marker, session, has_learned: is_off.into() }
    }

    /// Takes over what a server said at the start of a session.
    pub(crate) fn learn(&self, session: Option<SessionAccess>) {
        let keep = |marker: &StateFile, is_wanted: bool| match (look_for(marker), is_wanted) {
            (Loaded::Found(()), true) | (Loaded::Missing, false) => Ok(()),
            (_, true) => marker.store_bytes(b""),
            (_, false) => marker.remove(),
        };
        let stored = keep(&self.off_marker, session.is_none()).and(keep(&self.on_marker, session.is_some()));
        if let Err(error) = stored {
            tracing::warn!(%error, "cannot store whether the servers have ACLs on");
        }
        *self.session.lock() = session;
        self.has_learned.store(true, Ordering::Release);
    }

    /// True once this process has had a session, or the last one has said that ACLs are off.
    pub(crate) fn has_learned(&self) -> bool {
        self.has_learned.load(Ordering::Acquire)
    }

    pub(crate) fn acls_enabled(&self) -> bool {
        self.session().is_some()
    }

    /// The token for the agent's own requests; empty with ACLs off.
    pub(crate) fn token(&self) -> String {
        self.session().unwrap_or_default().agent_token
    }

    /// True if ACLs are off, or if the keyring has signed this request for this session.
    pub(crate) fn accepts(&self, frame: &HttpRequestFrame) -> bool {
        self.session().is_none_or(|session| {
            let key = DecodingKey::from_rsa_raw_components(&session.modulus, &session.exponent);
            jsonwebtoken::crypto::verify(&frame.signature, &frame.claim(&session), &key, Algorithm::RS256)
                .unwrap_or(false)
        })
    }

    fn session(&self) -> Option<SessionAccess> {
        self.session.lock().clone()
    }
}

/// A marker is an empty file.
fn look_for(marker: &StateFile) -> Loaded<()> {
    marker.load_with(|bytes| bytes.is_empty().then_some(()))
}
