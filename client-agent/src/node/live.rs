//! The node as reported to the servers: its fingerprint plus dynamic metadata.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use model::condition::ConditionKind;
use model::node::NodeFaults;
use model::{Node, NodeId};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, watch};

use crate::node::devices::inventory::Inventory;
use crate::node::store::{Store, StoreError};

/// Metadata set at run time; `None` removes a configured key.
pub(crate) type DynamicMeta = BTreeMap<String, Option<String>>;

/// The attribute that jobs put into `dns { servers }`. A node has it once its resolver listens on the bridge.
pub(crate) const DNS_ADDRESS_ATTRIBUTE: &str = "unique.dns.address";

/// Keys that may be set at run time.
const KEYS_MAX: usize = 1024;
/// Longest key or value, bytes.
const TEXT_MAX: usize = 16 << 10;
/// The most bytes of all keys and values, because the node travels in one message.
const BYTES_MAX: usize = 1 << 20;
/// The sentences of one fault.
const SENTENCES_MAX: usize = 5;

/// Metadata that cannot be set.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MetaError {
    #[error("missing required Meta object")]
    Missing,
    #[error("metadata keys must not be empty")]
    EmptyKey,
    #[error("{0:?} is invalid; metadata keys must be valid dotted hcl identifiers")]
    Key(String),
    #[error("metadata is limited to {KEYS_MAX} keys of {TEXT_MAX} bytes, and to {BYTES_MAX} bytes together")]
    TooMuch,
    #[error(transparent)]
    Store(#[from] StoreError),
}

struct Parts {
    /// The configured and fingerprinted node, with current driver information.
    found: Node,
    dynamic: DynamicMeta,
}

/// The node as it is now.
pub(crate) struct LiveNode {
    id: NodeId,
    region: String,
    parts: Mutex<Parts>,
    now: watch::Sender<Arc<Node>>,
    /// What lies behind the devices that the node reports.
    pub(crate) devices: Mutex<Arc<Inventory>>,
    /// Why the last probe of the agent's directories has failed.
    pub(super) disk_failure: Mutex<Option<String>>,
    /// Has the host volumes probed at once.
    pub(crate) volumes_in_doubt: Notify,
    /// How many sticky disks the garbage collection spares, although it lacks space.
    pub(crate) disks_in_the_way: AtomicUsize,
}

impl LiveNode {
    pub(crate) fn new(fixed: Node, region: String, dynamic: DynamicMeta) -> Self {
        let now = watch::Sender::new(Arc::new(merged(&fixed, &dynamic)));
        let devices = Mutex::default();
        LiveNode {
            id: fixed.id,
            region,
            parts: Mutex::new(Parts { found: fixed, dynamic }),
            now,
            devices,
            disk_failure: Mutex::default(),
            volumes_in_doubt: Notify::new(),
            disks_in_the_way: AtomicUsize::new(0),
        }
    }

    pub(crate) fn id(&self) -> NodeId {
        self.id
    }

    pub(crate) fn region(&self) -> &str {
        &self.region
    }

    /// One processor's share of what the node offers, MHz. Usage is then on the scale of the reservations.
    pub(crate) fn cpu_mhz(&self) -> f64 {
        let node = self.now();
        node.resources.cpu_shares as f64 / node.resources.cpu_cores.max(1) as f64
    }

    pub(crate) fn now(&self) -> Arc<Node> {
        self.now.borrow().clone()
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Arc<Node>> {
        self.now.subscribe()
    }

    /// Waits until the node has no trouble.
    pub(crate) async fn until_sound(&self) {
        // The sender lives as long as `self`.
        let _ = self.subscribe().wait_for(|node| node.faults.cannot_write().is_none()).await;
    }

    /// Waits until the machine needs no operator's admission.
    pub(crate) async fn until_admitted(&self) {
        // The sender lives as long as `self`.
        let _ = self.subscribe().wait_for(|node| !node.awaits_admission()).await;
    }

    /// The body of `GET /v1/client/metadata`.
    pub(crate) fn metadata(&self) -> serde_json::Value {
        let parts = self.parts();
        serde_json::json!({"Dynamic": parts.dynamic, "Meta": self.now().meta, "Static": parts.found.meta})
    }

    /// Sets and removes metadata. The change is durable before it becomes visible.
    pub(crate) async fn apply(&self, changes: &DynamicMeta, store: &Store) -> Result<(), MetaError> {
        check(changes)?;
        {
            let mut parts = self.parts();
            let mut next = parts.dynamic.clone();
            next.extend(changes.clone());
            // Only configured keys need a tombstone.
            next.retain(|key, value| value.is_some() || parts.found.meta.contains_key(key));
            let bytes = |meta: &DynamicMeta| model::codec::encode(meta).len();
            // An earlier release may have stored more, which can still be removed.
            if next.len() > KEYS_MAX || bytes(&next) > BYTES_MAX.max(bytes(&parts.dynamic)) {
                return Err(MetaError::TooMuch);
            }
            store.put_dynamic_meta(&next);
            parts.dynamic = next;
        }
        store.sync().await?;
        self.change(|_| {});
        Ok(())
    }

    /// Reports what a server has measured, so that the leader learns it.
    pub(crate) fn set_clock_skew(&self, seconds: i64) {
        match seconds {
            _ if self.now().faults.clock_skew_seconds == seconds => return,
            0 => tracing::info!("this machine's clock agrees with the server's again"),
            _ => tracing::warn!(seconds_ahead = seconds, "this machine's clock differs from the server's"),
        }
        self.change_faults(|faults| faults.clock_skew_seconds = seconds);
    }

    /// Notifies the subscribers only if the faults differ afterwards. Each difference is a write on the servers.
    pub(crate) fn change_faults(&self, change: impl FnOnce(&mut NodeFaults)) {
        let mut parts = self.parts();
        let before = parts.found.faults.clone();
        change(&mut parts.found.faults);
        if parts.found.faults != before {
            self.now.send_replace(Arc::new(merged(&parts.found, &parts.dynamic)));
        }
    }

    /// Reports a fault, or its end.
    pub(crate) fn set_fault(&self, kind: ConditionKind, text: Option<String>) {
        self.change_faults(|faults| faults.set(kind, text));
    }

    /// Reports the first few of these sentences as one fault, and logs each change. Without any, the fault ends.
    pub(crate) fn set_faults(&self, kind: ConditionKind, mut sentences: Vec<String>) {
        if sentences.len() > SENTENCES_MAX {
            sentences.truncate(SENTENCES_MAX);
            sentences.push("There are more".to_owned());
        }
        let text = (!sentences.is_empty()).then(|| sentences.join(". "));
        match &text {
            _ if self.now().faults.reason(kind) == text.as_deref() => return,
            Some(why) => tracing::warn!(kind = kind.as_str(), why, "the node has a fault"),
            None => tracing::info!(kind = kind.as_str(), "a fault of the node has ended"),
        }
        self.set_fault(kind, text);
    }

    /// Changes the fingerprinted node and notifies subscribers.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Node)) {
        let mut parts = self.parts();
        change(&mut parts.found);
        self.now.send_replace(Arc::new(merged(&parts.found, &parts.dynamic)));
    }

    fn parts(&self) -> MutexGuard<'_, Parts> {
        // Poisoning is harmless: no change is left half done.
        self.parts.lock()
    }
}

fn merged(fixed: &Node, dynamic: &DynamicMeta) -> Node {
    let mut node = fixed.clone();
    for (key, value) in dynamic {
        match value {
            Some(value) => drop(node.meta.insert(key.clone(), value.clone())),
            None => drop(node.meta.remove(key)),
        }
    }
    node.computed_class = model::node::class::computed_class(&node);
    node
}

fn check(changes: &DynamicMeta) -> Result<(), MetaError> {
    if changes.is_empty() {
        return Err(MetaError::Missing);
    }
    for (key, value) in changes {
        if key.is_empty() {
            return Err(MetaError::EmptyKey);
        }
        if !key.split('.').all(identifier) {
            return Err(MetaError::Key(key.clone()));
        }
        if key.len() > TEXT_MAX || value.as_ref().is_some_and(|value| value.len() > TEXT_MAX) {
            return Err(MetaError::TooMuch);
        }
    }
    Ok(())
}

/// An identifier of job files: a letter, then letters, digits, `_` and `-`.
fn identifier(text: &str) -> bool {
    let mut chars = text.chars();
    chars.next().is_some_and(char::is_alphabetic)
        && chars.all(|c| c.is_alphanumeric() || matches!(c, '_' | '-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(pairs: &[(&str, Option<&str>)]) -> DynamicMeta {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), value.map(str::to_owned))).collect()
    }

    #[tokio::test]
    async fn metadata_is_set_and_removed() {
        let dir = tempfile::tempdir().unwrap();
        let (store, _) = Store::open(dir.path()).unwrap();
        let mut fixed = Node::default();
        fixed.meta.insert("rack".into(), "r1".into());
        let node = LiveNode::new(fixed, String::new(), DynamicMeta::new());
        node.apply(&set(&[("a.b", Some("1")), ("rack", None)]), &store).await.unwrap();
        assert_eq!(node.now().meta, BTreeMap::from([("a.b".into(), "1".into())]));
        node.apply(&set(&[("a.b", None)]), &store).await.unwrap();
        let shown = node.metadata();
        assert_eq!(shown["Dynamic"], serde_json::json!({"rack": null}));
        assert_eq!(shown["Static"]["rack"], "r1");
        drop(node);
        drop(store);
        let (_, restored) = Store::open(dir.path()).unwrap();
        assert_eq!(restored.dynamic_meta, set(&[("rack", None)]));
    }

    #[test]
    fn usage_is_on_the_scale_of_what_the_node_offers() {
        let mut node = Node::default();
        node.attributes.insert("cpu.frequency".into(), "2000".into());
        (node.resources.cpu_shares, node.resources.cpu_cores) = (20_000, 2);
        assert_eq!(LiveNode::new(node, String::new(), DynamicMeta::new()).cpu_mhz(), 10_000.0);
    }

    #[test]
    fn keys_are_identifiers() {
        let refused = |key: &str| check(&set(&[(key, None)])).unwrap_err().to_string();
        assert_eq!(refused(""), "metadata keys must not be empty");
        assert_eq!(
            refused("bad key"),
            "\"bad key\" is invalid; metadata keys must be valid dotted hcl identifiers"
        );
        assert!(check(&set(&[("contract.a-b_1", Some(""))])).is_ok());
        assert!(check(&set(&[("a..b", None)])).is_err() && check(&set(&[("1a", None)])).is_err());
    }
}
