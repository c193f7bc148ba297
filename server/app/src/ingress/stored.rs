//! Decrypts and parses the ingress's variables, each once for each time that it is written.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::ingress::AllowList;
use model::ingress::{
    self, ACCOUNT, ACKNOWLEDGED, ALLOW, CERTIFICATES, Certificate, Items, NAMESPACE, ORDERS, Order, REPORTS,
    Report, SETTINGS, Settings,
};
use model::{NodeId, Variable};
use state::{State, Table};
use transport::certificate::{Damage, Leaf};

use super::{NoAnswer, digest};
use crate::Ingress;

#[derive(Default)]
pub(super) struct Stored {
    /// The index of the variables, and that of the last restore.
    source: (u64, u64),
    pub(super) allowed: AllowList,
    /// `None` for an ingress of release 0.5.0.
    pub(super) settings: Option<Settings>,
    pub(super) thumbprint: String,
    /// By host.
    pub(super) certificates: BTreeMap<String, Entry<Held>>,
    pub(super) orders: BTreeMap<String, Entry<Order>>,
    pub(super) reports: BTreeMap<NodeId, Entry<Report>>,
    /// By namespace.
    pub(super) acknowledged: BTreeMap<String, Entry<Items>>,
    /// It changes with all of these but the reports.
    pub(super) digest: u64,
}

pub(super) struct Entry<T> {
    pub(super) modify_index: u64,
    pub(super) value: Arc<T>,
}

/// The variable of a certificate.
pub(super) struct Held {
    pub(super) items: Items,
    /// Without the time of its renewal, which depends on the settings.
    certificate: Result<Certificate, Damage>,
    /// That of the chain and the key.
    pub(super) digest: u64,
}

impl Held {
    fn of(host: &str, items: Items) -> Held {
        let [chain, key] = ["crt", "key"].map(|name| items.get(name).map_or("", String::as_str));
        let certificate =
            Leaf::of_site(host, chain, key).map(|Leaf { serial, not_before, not_after, renewal_id }| {
                Certificate { serial, issued_at: not_before, expires_at: not_after, renew_at: 0, renewal_id }
            });
        Held { certificate, digest: digest((chain, key)), items }
    }

    pub(super) fn damage(&self) -> Option<Damage> {
        self.certificate.as_ref().err().copied()
    }
}

impl Stored {
    /// `None` if the host has none that a proxy can use.
    pub(super) fn certificate(&self, host: &str) -> Option<Certificate> {
        let held = &self.certificates.get(host)?.value;
        let directory =
            self.settings.as_ref().map(|settings| &settings.directory).or(held.items.get("directory"));
        Some(held.certificate.clone().ok()?.scheduled(&held.items, directory.map_or("", String::as_str)))
    }

    pub(super) fn order(&self, host: &str) -> Option<&Order> {
        self.orders.get(host).map(|entry| &*entry.value)
    }
}

impl Ingress<'_> {
    pub(super) fn stored(self, state: &State) -> Result<Arc<Stored>, NoAnswer> {
        let allow = state.variable(NAMESPACE, ALLOW).ok_or(NoAnswer::Missing(ALLOW))?;
        let source = (state.last_index(&[Table::Variables]), state.restored_index());
        let mut last = self.app.ingress.stored.lock();
        if last.source == source {
            return Ok(Arc::clone(&last));
        }
        // After a restore, the same index may stand for other items.
        let known = if last.source.1 == source.1 { Arc::clone(&last) } else { Arc::default() };
        let open = |variable: &Variable| self.app.variables().open(variable).map_err(|_| NoAnswer::Sealed);
        let list = open(allow)?.remove("list").unwrap_or_default();
        let mut stored = Stored { source, allowed: list.parse()?, ..Stored::default() };
        let mut written = Vec::new();
        for variable in state.variables_with_prefix(Some(NAMESPACE), "") {
            let path = variable.path.as_str();
            if let Some(node) = path.strip_prefix(REPORTS).and_then(|id| id.parse().ok()) {
                let entry = entry(known.reports.get(&node), variable, || Ok(Report::of(&open(variable)?)))?;
                stored.reports.insert(node, entry);
                continue;
            } else if let Some(host) = ingress::host_of(CERTIFICATES, path) {
                let entry =
                    entry(known.certificates.get(&host), variable, || Ok(Held::of(&host, open(variable)?)))?;
                stored.certificates.insert(host, entry);
            } else if let Some(host) = ingress::host_of(ORDERS, path) {
                let entry = entry(known.orders.get(&host), variable, || Ok(Order::of(&open(variable)?)))?;
                stored.orders.insert(host, entry);
            } else if let Some(namespace) = path.strip_prefix(ACKNOWLEDGED) {
                let entry = entry(known.acknowledged.get(namespace), variable, || open(variable))?;
                stored.acknowledged.insert(namespace.to_owned(), entry);
            } else if path == SETTINGS {
                stored.settings = Some(Settings::of(&open(variable)?));
            } else if path == ACCOUNT {
                stored.thumbprint = open(variable)?.remove("thumbprint").unwrap_or_default();
            }
            written.push((path, variable.modify_index));
        }
        stored.digest = digest((written, source.1));
        *last = Arc::new(stored);
        Ok(Arc::clone(&last))
    }
}

fn entry<T>(
    known: Option<&Entry<T>>,
    variable: &Variable,
    read: impl FnOnce() -> Result<T, NoAnswer>,
) -> Result<Entry<T>, NoAnswer> {
    let value = match known.filter(|known| known.modify_index == variable.modify_index) {
        Some(known) => Arc::clone(&known.value),
        None => Arc::new(read()?),
    };
    Ok(Entry { modify_index: variable.modify_index, value })
}
