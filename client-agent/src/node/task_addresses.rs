//! The namespaces of the running tasks, by which DNS tells who asks.
//!
//! A task with a network of its own is known by its address. The others share the machine's, so only their processes tell
//! them apart.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Weak};

use tokio::sync::watch;

#[derive(Default)]
pub(crate) struct TaskAddresses {
    by_address: watch::Sender<HashMap<IpAddr, Weak<str>>>,
    of_machine: watch::Sender<Vec<Weak<HostTask>>>,
}

/// A task in the machine's network.
pub(crate) struct HostTask {
    pub(crate) namespace: String,
    /// Its main process; `None` until the driver has reported its start.
    pub(crate) pid: Option<i32>,
}

impl TaskAddresses {
    /// The address belongs to the namespace until the last of its tasks drops the result.
    pub(crate) fn claim(&self, address: IpAddr, namespace: &str) -> Arc<str> {
        let mut claim = Arc::<str>::from(namespace);
        self.by_address.send_modify(|all| {
            all.retain(|_, held| held.strong_count() > 0);
            match all.get(&address).and_then(Weak::upgrade).filter(|held| *held == claim) {
                Some(held) => claim = held,
                None => drop(all.insert(address, Arc::downgrade(&claim))),
            }
        });
        claim
    }

    /// The task is listed until the result is dropped.
    pub(crate) fn claim_for_host_task(&self, task: HostTask) -> Arc<HostTask> {
        let claim = Arc::new(task);
        self.of_machine.send_modify(|all| {
            all.retain(|held| held.strong_count() > 0);
            all.push(Arc::downgrade(&claim));
        });
        claim
    }

    pub(crate) fn namespace_now(&self, address: IpAddr) -> Option<String> {
        self.by_address.borrow().get(&address).and_then(Weak::upgrade).map(|namespace| namespace.to_string())
    }

    /// Waits until a task has the address, because a task may ask before its driver has reported its start.
    pub(crate) async fn namespace_of(&self, address: IpAddr) -> Option<String> {
        let mut changes = self.by_address.subscribe();
        loop {
            if let Some(namespace) = self.namespace_now(address) {
                return Some(namespace);
            }
            changes.changed().await.ok()?;
        }
    }

    pub(crate) fn host_tasks(&self) -> watch::Receiver<Vec<Weak<HostTask>>> {
        self.of_machine.subscribe()
    }
}
