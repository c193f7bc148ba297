//! Queues requests for signed workload identities until a server answers them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::AllocId;
use parking_lot::Mutex;
use proto::CONSUL_SERVICE_IDENTITY;
use proto::v1::{RootKeyIds, Sign, Signed, SignedIdentity};
use tokio::sync::{oneshot, watch};

use crate::peers::services::ServiceIdentity;

/// Requests that no server has answered yet.
pub(crate) struct Signing {
    inner: Mutex<Inner>,
    /// Incremented when a request is added.
    requests: watch::Sender<u64>,
    /// The servers' keys, once they have been restored from a backup.
    keys: watch::Sender<Option<RootKeyIds>>,
}

#[derive(Default)]
struct Inner {
    next: u64,
    waiting: BTreeMap<u64, (Sign, oneshot::Sender<Signed>)>,
}

impl Default for Signing {
    fn default() -> Self {
        Signing { inner: Mutex::default(), requests: watch::Sender::new(0), keys: watch::Sender::new(None) }
    }
}

/// Withdraws a request when its future is dropped.
struct Waiting<'a> {
    signing: &'a Signing,
    number: u64,
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.signing.inner.lock().waiting.remove(&self.number);
    }
}

impl Signing {
    /// Waits without a timeout for a task's signed identities. The error is user-facing.
    pub(crate) async fn sign(
        self: &Arc<Self>,
        alloc: AllocId,
        task: &str,
    ) -> Result<Vec<SignedIdentity>, String> {
        self.ask(Sign { alloc_id: alloc.to_string(), task: task.to_owned(), ..Sign::default() }).await
    }

    /// Like [`Signing::sign`], for the one identity of a service.
    pub(crate) async fn sign_service(
        &self,
        alloc: AllocId,
        service: ServiceIdentity,
    ) -> Result<String, String> {
        let ServiceIdentity { task, written_name: service, name: interpolated_service } = service;
        let request = Sign { number: 0, alloc_id: alloc.to_string(), task, service, interpolated_service };
        let mut signed = self.ask(request).await?.into_iter();
        let own = signed.find(|identity| identity.name.starts_with(CONSUL_SERVICE_IDENTITY));
        own.map(|identity| identity.token).ok_or_else(|| "the server signed no such identity".to_owned())
    }

    /// Like [`Signing::sign`], for the node's own identity.
    pub(crate) async fn sign_node(&self) -> Result<Vec<SignedIdentity>, String> {
        self.ask(Sign::default()).await
    }

    async fn ask(&self, request: Sign) -> Result<Vec<SignedIdentity>, String> {
        let (sender, answer) = oneshot::channel();
        let number = {
            let mut inner = self.inner.lock();
            inner.next += 1;
            let number = inner.next;
            inner.waiting.insert(number, (Sign { number, ..request }, sender));
            number
        };
        let _waiting = Waiting { signing: self, number };
        self.requests.send_modify(|changes| *changes += 1);
        let signed = answer.await.map_err(|_| "the agent ends".to_owned())?;
        if signed.error.is_empty() { Ok(signed.identities) } else { Err(signed.error) }
    }

    /// Notifies the session of new requests.
    pub(crate) fn requests(&self) -> watch::Receiver<u64> {
        let mut requests = self.requests.subscribe();
        requests.mark_changed();
        requests
    }

    /// Returns the requests that are not in `sent`.
    pub(crate) fn due(&self, sent: &mut BTreeSet<u64>) -> Vec<Sign> {
        let inner = self.inner.lock();
        sent.retain(|number| inner.waiting.contains_key(number));
        let due = inner.waiting.iter().filter(|(number, _)| !sent.contains(number));
        let due: Vec<Sign> = due.map(|(_, (request, _))| request.clone()).collect();
        sent.extend(due.iter().map(|request| request.number));
        due
    }

    /// Takes the keys that a new session names.
    pub(crate) fn learn_keys(&self, keys: Option<RootKeyIds>) {
        self.keys.send_if_modified(|known| std::mem::replace(known, keys) != *known);
    }

    /// Tells when [`Signing::has_lost_key_of`] may have become true for a token.
    pub(crate) fn key_changes(&self) -> watch::Receiver<Option<RootKeyIds>> {
        self.keys.subscribe()
    }

    /// True if the servers refuse this token, because their backup was older than its key.
    pub(crate) fn has_lost_key_of(&self, token: &str) -> bool {
        self.keys
            .borrow()
            .as_ref()
            .is_some_and(|keys| key_of(token).is_some_and(|id| !keys.ids.contains(&id)))
    }

    /// Delivers a server's response.
    pub(crate) fn take(&self, signed: Signed) {
        // The key may have been made since the session began.
        self.keys.send_if_modified(|keys| {
            if let Some(RootKeyIds { ids }) = keys {
                let used = signed.identities.first().and_then(|identity| key_of(&identity.token));
                ids.extend(used.filter(|id| !ids.contains(id)));
            }
            false
        });
        if let Some((_, asker)) = self.inner.lock().waiting.remove(&signed.number) {
            // The requester may have been cancelled.
            let _ = asker.send(signed);
        }
    }
}

fn key_of(token: &str) -> Option<String> {
    jsonwebtoken::decode_header(token).ok()?.kid
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn another_server_is_asked_again_and_one_answer_is_enough() {
        let signing = Arc::new(Signing::default());
        let asking = tokio::spawn({
            let signing = Arc::clone(&signing);
            async move { signing.sign(AllocId::default(), "t").await }
        });
        let mut requests = signing.requests();
        let mut sent = BTreeSet::new();
        let request = loop {
            requests.changed().await.unwrap();
            if let Some(request) = signing.due(&mut sent).pop() {
                break request;
            }
        };
        assert!(signing.due(&mut sent).is_empty());
        assert_eq!(signing.due(&mut BTreeSet::new()).len(), 1);
        let identity = SignedIdentity { name: "default".into(), ..SignedIdentity::default() };
        signing.take(Signed { number: request.number, identities: vec![identity], ..Signed::default() });
        assert_eq!(asking.await.unwrap().unwrap().len(), 1);
        assert!(signing.due(&mut BTreeSet::new()).is_empty());
    }
}
