//! Keeps the node's attributes that say which Consul it uses, and which it has found.

use std::sync::Arc;

use model::node::{CONSUL_ADDRESS_ATTRIBUTE, CONSUL_FOUND_ATTRIBUTE, services_go_to};
use tokio::sync::watch;

use crate::node::live::LiveNode;
use crate::peers::consul::Consul;

/// Call it before the first session, so that the servers know of a Consul when the node is ready.
pub(crate) fn report(node: &LiveNode, consul: &Consul) {
    let wanted = [(CONSUL_ADDRESS_ATTRIBUTE, consul.url()), (CONSUL_FOUND_ATTRIBUTE, unused(consul))];
    for (name, url) in wanted {
        if node.now().attributes.get(name) != url.as_ref() {
            node.change(|node| match url {
                Some(url) => drop(node.attributes.insert(name.to_owned(), url)),
                None => drop(node.attributes.remove(name)),
            });
        }
    }
}

/// Runs until it is dropped. `contact` is `None` while the node has a session.
pub(crate) async fn follow(
    node: Arc<LiveNode>,
    consul: Arc<Consul>,
    mut contact: watch::Receiver<Option<i64>>,
) {
    // A reload reads the attributes again, without these.
    let (mut changes, mut link, mut beside) =
        (node.subscribe(), consul.link.subscribe(), consul.beside.clone());
    let mut said = None;
    loop {
        report(&node, &consul);
        let unused = unused(&consul).filter(|_| contact.borrow_and_update().is_none());
        if unused.is_some() && unused != said {
            tracing::warn!("services go to {}", services_go_to(None, unused.as_deref()));
            said = unused;
        }
        let found = async { beside.as_mut()?.changed().await.ok() };
        tokio::select! {
            Ok(()) = changes.changed() => {}
            Ok(()) = link.changed() => {}
            Ok(()) = contact.changed() => {}
            Some(()) = found => {}
            else => return,
        }
    }
}

fn unused(consul: &Consul) -> Option<String> {
    consul.beside.as_ref().filter(|_| consul.api().is_none())?.borrow().url().map(str::to_owned)
}
