//! Orders the certificates that are due, several at a time, and keeps each attempt's outcome in variables.
//!
//! The servers give each host to one node. A node claims an attempt by writing the host's order over the index that it
//! has read, so two nodes that both think so still make one order.

mod account;
mod acme;
mod ca;
mod renewal_information;
mod turns;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use model::ingress::{CERTIFICATES, Certificate, Host, Items, ORDERS, Order, Settings, path_of};
use parking_lot::Mutex;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};
use transport::certificate::Leaf;

use crate::variables::{VariableError, Variables};
use crate::{Assignments, now};
use account::Accounts;
use ca::{Ca, OrderError};
pub(crate) use renewal_information::follow_renewal_information;
use turns::{Step, Turns};

const TICK: Duration = Duration::from_secs(2);
/// After a restore, a node that has a younger certificate writes it back within this time.
const PAUSE_BEFORE_ORDER: Duration = Duration::from_secs(2);
/// It is shorter than the first backoff, so an attempt has ended before the next can begin.
const ORDER_TIMEOUT: Duration = Duration::from_secs(110);
const WRITES_MAX: usize = 5;
/// The longest pause that a CA can ask for. Let's Encrypt's longest limit is for a week.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(7 * 86_400);

struct Orders {
    variables: Variables,
    accounts: Accounts,
    /// The certificates that this node has ordered, with their times of issue. A write may fail, or a restore undo it.
    kept: Mutex<BTreeMap<String, (i64, Items)>>,
}

pub(crate) async fn run(variables: Variables, mut assignments: Assignments) {
    let accounts = Accounts::new(variables.clone(), assignments.clone());
    let orders = Arc::new(Orders { variables, accounts, kept: Mutex::default() });
    let (mut turns, mut running, began) = (Turns::default(), JoinSet::new(), Instant::now());
    let uptime = || began.elapsed().as_secs();
    loop {
        let assignment = Arc::clone(&assignments.borrow_and_update());
        orders.forget_outdated(&assignment.hosts);
        while let Some(host) = turns.next(&assignment, |host| orders.step(host), uptime()) {
            let (orders, host, settings) = (Arc::clone(&orders), host.clone(), assignment.settings.clone());
            let visit = async move {
                match orders.visit(host.clone(), &settings).await {
                    Ok(()) | Err(VariableError::Conflict(_)) => {}
                    Err(error) => {
                        tracing::warn!(host = host.name, %error, "cannot get or store a certificate")
                    }
                }
                host.name
            };
            running.spawn(visit.boxed());
        }
        tokio::select! {
            Ok(()) = assignments.changed() => {}
            Some(ended) = running.join_next() => turns.end(&ended.expect("no visit panics or is aborted"), uptime()),
            () = sleep(TICK) => {}
        }
    }
}

/// Removes the variables of hosts and proxies that are gone, each at its time.
pub(crate) async fn remove_unused(variables: &Variables, assignments: &Assignments) {
    loop {
        sleep(TICK).await;
        let assignment = Arc::clone(&assignments.borrow());
        for unused in assignment.unused.iter().filter(|unused| unused.from <= now()) {
            if let Err(error) = variables.remove(&unused.path, unused.modify_index).await {
                tracing::debug!(%error, "cannot remove an unused variable of the ingress");
                break;
            }
        }
    }
}

/// The certificate in a host's variable, if a proxy can use it.
fn certificate(host: &str, items: &Items, directory: &str) -> Option<Certificate> {
    let leaf = Leaf::of_site(host, items.get("crt")?, items.get("key")?).ok()?;
    Some(of_leaf(leaf).scheduled(items, directory))
}

fn of_leaf(Leaf { serial, not_before, not_after, renewal_id }: Leaf) -> Certificate {
    Certificate { serial, issued_at: not_before, expires_at: not_after, renew_at: 0, renewal_id }
}

impl Orders {
    fn step(&self, host: &Host) -> Option<Step> {
        Step::of(host, self.kept.lock().get(&host.name).map(|(issued_at, _)| *issued_at), now())
    }

    /// An operator who asks for an order may be replacing a leaked key, which must not come back.
    fn forget_outdated(&self, hosts: &[Host]) {
        let mut kept = self.kept.lock();
        let before = std::mem::take(&mut *kept);
        for host in hosts.iter().filter(|host| !host.order.as_ref().is_some_and(Order::is_by_hand)) {
            let stored = host.certificate.as_ref().map(|certificate| certificate.issued_at);
            if let Some(own) = before.get(&host.name).filter(|(issued_at, _)| Some(*issued_at) >= stored) {
                kept.insert(host.name.clone(), own.clone());
            }
        }
    }

    async fn visit(&self, mut host: Host, settings: &Settings) -> Result<(), VariableError> {
        if self.step(&host) == Some(Step::Order) {
            sleep(PAUSE_BEFORE_ORDER).await;
        }
        // The assignment may be behind the variables. An order goes only after its certificate is stored.
        let order = self.variables.get(&path_of(ORDERS, &host.name)).await?;
        let stored = self.variables.get(&path_of(CERTIFICATES, &host.name)).await?;
        host.order = (order.index > 0).then(|| Order::of(&order.items));
        host.certificate = certificate(&host.name, &stored.items, &settings.directory);
        match self.step(&host) {
            Some(Step::Order) => self.attempt(&host, order.index, settings).await,
            Some(Step::WriteBack) => {
                let items = self.kept.lock().get(&host.name).map(|(_, items)| items.clone());
                self.store(&host.name, &items.unwrap_or(stored.items), order.index).await
            }
            None => Ok(()),
        }
    }

    async fn attempt(&self, host: &Host, order_index: u64, settings: &Settings) -> Result<(), VariableError> {
        let (path, order) =
            (path_of(ORDERS, &host.name), host.order.clone().unwrap_or_default().begun(now()));
        let order_index = self.variables.put(&path, &order.items(), Some(order_index)).await?;
        let ca = Ca::new(settings);
        let ordering = async { acme::order(&self.accounts.get(&ca).await?, host).await };
        match timeout(ORDER_TIMEOUT, ordering).await.unwrap_or(Err(OrderError::Late)) {
            Ok(issued) => {
                let certificate = of_leaf(issued.leaf);
                tracing::info!(
                    host = host.name,
                    serial = certificate.serial,
                    "the CA has issued a certificate"
                );
                let items = certificate.items(&settings.directory, &issued.chain_pem, &issued.key_pem);
                self.kept.lock().insert(host.name.clone(), (certificate.issued_at, items.clone()));
                self.store(&host.name, &items, order_index).await
            }
            Err(error) => {
                let error = crate::printable(&error.to_string());
                tracing::warn!(host = host.name, error, "the order of a certificate has failed");
                let pause = ca.retry_after().unwrap_or_default().min(RETRY_AFTER_MAX);
                let items =
                    order.failed(error, now().saturating_add_unsigned(pause.as_secs()), now()).items();
                self.put_patiently(&path, &items, Some(order_index)).await
            }
        }
    }

    async fn store(&self, host: &str, items: &Items, order_index: u64) -> Result<(), VariableError> {
        self.put_patiently(&path_of(CERTIFICATES, host), items, None).await?;
        if order_index == 0 {
            Ok(())
        } else {
            self.variables.remove(&path_of(ORDERS, host), order_index).await
        }
    }

    /// An election does not lose an order's outcome.
    async fn put_patiently(&self, path: &str, items: &Items, over: Option<u64>) -> Result<(), VariableError> {
        for _ in 1..WRITES_MAX {
            match self.variables.put(path, items, over).await {
                Err(VariableError::Failed { .. }) => sleep(TICK).await,
                result => return result.map(drop),
            }
        }
        self.variables.put(path, items, over).await.map(drop)
    }
}
