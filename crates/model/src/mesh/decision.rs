//! Decides who may call whom, for the servers and for the proxies.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sorting::Inserted;

use super::ANY;

/// The intention that decides about a call. `find` returns the one with exactly the given source and destination.
pub fn deciding<'a, T>(
    source: &'a str,
    destination: &'a str,
    find: impl Fn(&'a str, &'a str) -> Option<T>,
) -> Option<T> {
    let by_precedence = [(source, destination), (ANY, destination), (source, ANY), (ANY, ANY)];
    by_precedence.into_iter().find_map(|(source, destination)| find(source, destination))
}

/// The part of an intention that decides.
#[derive(Debug, Clone, Copy)]
pub struct Rule<'a> {
    pub source: &'a str,
    pub destination: &'a str,
    pub allows: bool,
}

/// Which services may call one destination. The default allows none.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Callers {
    pub named: BTreeMap<String, bool>,
    pub others: bool,
    /// The namespace whose service each name means, where the intentions say so.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub owners: BTreeMap<String, String>,
}

impl Callers {
    /// The rules may have any order, but of two with the same names the first counts.
    pub fn of<'a>(
        destination: &'a str,
        rules: impl Iterator<Item = Rule<'a>>,
        allows_unmatched: bool,
    ) -> Callers {
        let mut by_names = BTreeMap::new();
        for rule in rules {
            by_names.entry((rule.source, rule.destination)).or_insert(rule.allows);
        }
        let find = |source, destination| by_names.get(&(source, destination)).copied();
        let allows = |source| deciding(source, destination, find).unwrap_or(allows_unmatched);
        let sources = by_names.keys().map(|(source, _)| *source).filter(|source| *source != ANY);
        Callers {
            named: sources.map(|source| (source.to_owned(), allows(source))).inserted(),
            others: allows(ANY),
            owners: BTreeMap::new(),
        }
    }

    pub fn all() -> Callers {
        Callers { others: true, ..Callers::default() }
    }

    /// The services that both allow.
    pub fn and(&self, other: &Callers) -> Callers {
        let names = self.named.keys().chain(other.named.keys());
        Callers {
            named: names.map(|name| (name.clone(), self.allow(name) && other.allow(name))).inserted(),
            others: self.others && other.others,
            owners: self.owners.clone(),
        }
    }

    pub fn allow(&self, service: &str) -> bool {
        self.named.get(service).copied().unwrap_or(self.others)
    }

    /// The same for a certificate. One of the name's former owner is still valid for days, and gets no allow of the name.
    pub fn allow_holder(&self, service: &str, namespace: &str) -> bool {
        let is_meant =
            namespace.is_empty() || self.owners.get(service).is_none_or(|owner| owner == namespace);
        self.allow(service) && (is_meant || self.others)
    }
}
