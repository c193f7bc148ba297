//! What the node has from Consul, kept in a file of the state directory for the next agent.
//!
//! The tokens are not in their allocations' directories, which may be removed while Consul is away for the logout.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use model::AllocId;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sorting::Inserted;
use workdir::{AllocDir, Loaded, StateFile};

const FILE: &str = "consul.json";

pub(crate) struct Ledger {
    /// Locked while the file is written, so that an older content never replaces a newer one.
    file: Mutex<StateFile>,
    kept: Mutex<Kept>,
    /// For each token that Consul has confirmed, when it is asked again.
    pub(super) confirmed_until: Mutex<BTreeMap<String, tokio::time::Instant>>,
    alive: Mutex<BTreeSet<AllocId>>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Kept {
    /// The secrets that have not been logged out, by allocation and holder.
    tokens: BTreeMap<AllocId, BTreeMap<String, String>>,
    /// The allocations that a release without logins has started.
    before_logins: BTreeSet<AllocId>,
    /// The node's attributes from Consul's last answer.
    attributes: BTreeMap<String, String>,
}

/// Who in an allocation has a token.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Holder {
    Task(String),
    Service(String),
}

impl Holder {
    fn key(&self) -> String {
        match self {
            Holder::Task(name) => format!("task/{name}"),
            Holder::Service(name) => format!("service/{name}"),
        }
    }
}

impl Ledger {
    /// An allocation that has a directory counts as alive until its runner knows better.
    pub(crate) fn open(state_dir: &Path, alloc_dir: &Path) -> Self {
        let file = StateFile::new(state_dir, FILE).tracked();
        let alive: BTreeSet<AllocId> = AllocDir::all(alloc_dir).into_iter().map(|(id, _)| id).inserted();
        let loaded = file.load::<Kept>();
        let is_found = matches!(loaded, Loaded::Found(_));
        let mut kept = match loaded {
            Loaded::Found(kept) => kept,
            Loaded::Missing => Kept { before_logins: alive.clone(), ..Kept::default() },
            // No allocation gets the agent's token. The tasks log in again, and their old tokens stay in Consul.
            Loaded::Unreadable(damage) => {
                file.note_damage(&damage);
                Kept::default()
            }
        };
        kept.before_logins.retain(|alloc| alive.contains(alloc));
        let ledger = Ledger {
            file: Mutex::new(file),
            kept: Mutex::new(kept),
            alive: Mutex::new(alive),
            confirmed_until: Mutex::default(),
        };
        if !is_found {
            ledger.write();
        }
        ledger
    }

    /// True for an allocation that keeps the agent's token, so that an upgrade changes nothing that runs.
    pub(crate) fn is_before_logins(&self, alloc: AllocId) -> bool {
        self.kept.lock().before_logins.contains(&alloc)
    }

    pub(crate) fn token(&self, alloc: AllocId, holder: &Holder) -> Option<String> {
        self.kept.lock().tokens.get(&alloc)?.get(&holder.key()).cloned()
    }

    pub(super) async fn put(self: &Arc<Self>, alloc: AllocId, holder: &Holder, token: String) {
        self.kept.lock().tokens.entry(alloc).or_default().insert(holder.key(), token);
        self.save().await;
    }

    /// Has the next check ask Consul about a token with which a request has failed.
    pub(crate) fn doubt(&self, token: &str) {
        self.confirmed_until.lock().remove(token);
    }

    /// Forgets tokens that Consul no longer has.
    pub(super) async fn forget(self: &Arc<Self>, gone: &[String]) {
        self.confirmed_until.lock().retain(|token, _| !gone.contains(token));
        self.kept.lock().tokens.retain(|_, tokens| {
            tokens.retain(|_, token| !gone.contains(token));
            !tokens.is_empty()
        });
        self.save().await;
    }

    pub(crate) fn attributes(&self) -> BTreeMap<String, String> {
        self.kept.lock().attributes.clone()
    }

    pub(crate) async fn put_attributes(self: &Arc<Self>, attributes: BTreeMap<String, String>) {
        self.kept.lock().attributes = attributes;
        self.save().await;
    }

    /// Returns true if this has made tokens due for their logout.
    pub(super) fn set_alive(&self, alloc: AllocId, is_alive: bool) -> bool {
        if is_alive {
            self.alive.lock().insert(alloc);
            return false;
        }
        let was_alive = self.alive.lock().remove(&alloc);
        was_alive && self.kept.lock().tokens.contains_key(&alloc)
    }

    pub(super) fn is_alive(&self, alloc: AllocId) -> bool {
        self.alive.lock().contains(&alloc)
    }

    /// The tokens of the allocations that have ended, each list with the allocation's id as text.
    pub(super) fn due(&self) -> Vec<(String, Vec<String>)> {
        let kept = self.kept.lock();
        let ended = kept.tokens.iter().filter(|(alloc, _)| !self.is_alive(**alloc));
        ended.map(|(alloc, tokens)| (alloc.text(), tokens.values().cloned().collect())).collect()
    }

    async fn save(self: &Arc<Self>) {
        let ledger = Arc::clone(self);
        // It fails only when the runtime ends.
        let _ = runtime::task::spawn_blocking(move || ledger.write()).await;
    }

    /// A full disk must not stop a login. The next change writes everything again.
    fn write(&self) {
        let file = self.file.lock();
        let bytes = serde_json::to_vec(&*self.kept.lock()).unwrap_or_default();
        if let Err(error) = file.store_bytes(&bytes) {
            tracing::warn!(path = %file.path().display(), %error, "cannot save the tokens for Consul");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_next_agent_knows_the_old_allocations_and_logs_out_the_removed_ones() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Arc::new(Ledger::open(dir.path(), dir.path()));
        let [old, new, removed] = [1, 2, 3].map(|number| AllocId(uuid::Uuid::from_u128(number)));
        AllocDir::of(dir.path(), old).make().unwrap();
        let (first, task) = (open(), Holder::Task("t".into()));
        AllocDir::of(dir.path(), new).make().unwrap();
        first.put(new, &task, "in use".into()).await;
        first.put(removed, &task, "left over".into()).await;

        let second = open();
        assert_eq!([old, new].map(|alloc| second.is_before_logins(alloc)), [true, false]);
        assert_eq!(second.token(new, &task).as_deref(), Some("in use"));
        assert_eq!(second.due(), [(removed.text(), vec!["left over".to_owned()])]);
        second.forget(&["left over".to_owned()]).await;
        assert!(open().due().is_empty());
        StateFile::new(dir.path(), FILE).remove().unwrap();
        assert!(!open().is_before_logins(new), "the loss of the file gives no allocation the agent's token");
    }
}
