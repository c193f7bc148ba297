//! The namespaces of the running tasks that have an address of their own, by which DNS tells who asks.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Weak};

use tokio::sync::watch;

#[derive(Default)]
pub(crate) struct TaskAddresses(watch::Sender<HashMap<IpAddr, Weak<str>>>);

impl TaskAddresses {
    /// The address belongs to the namespace until the last of its tasks drops the result.
    pub(crate) fn claim(&self, address: IpAddr, namespace: &str) -> Arc<str> {
        let mut claim = Arc::<str>::from(namespace);
        self.0.send_modify(|all| {
            all.retain(|_, held| held.strong_count() > 0);
            match all.get(&address).and_then(Weak::upgrade).filter(|held| *held == claim) {
                Some(held) => claim = held,
                None => drop(all.insert(address, Arc::downgrade(&claim))),
            }
        });
        claim
    }

    /// Waits until a task has the address, because a task may ask before its driver has reported its start.
    pub(crate) async fn namespace_of(&self, address: IpAddr) -> Option<String> {
        let mut all = self.0.subscribe();
        loop {
            let held = all.borrow_and_update().get(&address).and_then(Weak::upgrade);
            if let Some(namespace) = held {
                return Some(namespace.to_string());
            }
            all.changed().await.ok()?;
        }
    }
}
