//! What the agent knows about its servers' ACLs. It checks no token itself: see `docs/internals/access-control.md`.

#![expect(clippy::disallowed_methods, reason = "no task reaches the state directory")]

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use jsonwebtoken::{Algorithm, DecodingKey};
use parking_lot::Mutex;
use proto::v1::{HttpRequestFrame, SessionAccess};
use workdir::durable_file;

/// Exists while the servers have ACLs on, so that an agent that starts without them stays closed.
const MARKER: &str = "acls-enabled";
/// Exists while they are known to have them off. Without either file, the agent stays closed too.
const OFF_MARKER: &str = "acls-disabled";

pub(crate) struct Access {
    marker: PathBuf,
    /// From the last session; `None` with ACLs off.
    session: Mutex<Option<SessionAccess>>,
    has_learned: AtomicBool,
}

impl Access {
    pub(crate) fn load(state_dir: &Path) -> Self {
        let marker = state_dir.join(MARKER);
        Access {
            session: Mutex::new(marker.exists().then(SessionAccess::default)),
            marker,
            has_learned: state_dir.join(OFF_MARKER).exists().into(),
        }
    }

    /// Takes over what a server said at the start of a session.
    pub(crate) fn learn(&self, session: Option<SessionAccess>) {
        let keep = |file: &Path, is_wanted: bool| match (file.exists(), is_wanted) {
            (false, true) => durable_file::write(file, b"", 0o600),
            (true, false) => std::fs::remove_file(file),
            _ => Ok(()),
        };
        let stored = keep(&self.marker.with_file_name(OFF_MARKER), session.is_none())
            .and(keep(&self.marker, session.is_some()));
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
