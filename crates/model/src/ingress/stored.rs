//! The items of the ingress's variables. An operator may write them by hand, so each item may be missing or wrong.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sorting::Inserted;

use super::DEFAULT_HOST_LIMIT;

pub type Items = BTreeMap<String, String>;

const FIRST_BACKOFF_SECONDS: i64 = 120;
const BACKOFF_SECONDS_MAX: i64 = 6 * 3_600;

fn text(items: &Items, key: &str) -> String {
    items.get(key).cloned().unwrap_or_default()
}

fn number<T: std::str::FromStr>(items: &Items, key: &str) -> Option<T> {
    items.get(key)?.parse().ok()
}

fn items_of<const N: usize>(pairs: [(&str, String); N]) -> Items {
    pairs.into_iter().map(|(key, value)| (key.to_owned(), value)).inserted()
}

/// The flags of `setup ingress` that need no restart of a proxy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    pub directory: String,
    pub email: String,
    /// Empty for the public CAs.
    pub ca_pem: String,
    pub host_limit: usize,
    pub trusted_proxies: Vec<String>,
}

impl Settings {
    pub fn of(items: &Items) -> Settings {
        Settings {
            directory: text(items, "directory"),
            email: text(items, "email"),
            ca_pem: text(items, "ca"),
            host_limit: number(items, "host_limit").unwrap_or(DEFAULT_HOST_LIMIT),
            trusted_proxies: text(items, "trusted_proxies").split_whitespace().map(str::to_owned).collect(),
        }
    }

    pub fn items(&self) -> Items {
        let mut items = items_of([
            ("directory", self.directory.clone()),
            ("email", self.email.clone()),
            ("ca", self.ca_pem.clone()),
            ("host_limit", self.host_limit.to_string()),
            ("trusted_proxies", self.trusted_proxies.join(" ")),
        ]);
        items.retain(|_, value| !value.is_empty());
        items
    }
}

/// A stored certificate that a proxy can load, and that is valid for its host.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Certificate {
    /// In hexadecimal digits.
    pub serial: String,
    pub issued_at: i64,
    pub expires_at: i64,
    pub renew_at: i64,
    /// Its name in the CA's renewal information. Empty if it has none, or is from another CA.
    pub renewal_id: String,
}

impl Certificate {
    /// Takes the time of the renewal from the variable. A certificate of another directory is due at once.
    pub fn scheduled(mut self, items: &Items, directory: &str) -> Certificate {
        if text(items, "directory") == directory {
            let stored = number(items, "renew_at").unwrap_or(self.after_share(2, 3));
            self.renew_at = stored.min(self.after_share(9, 10));
        } else {
            (self.renew_at, self.renewal_id) = (0, String::new());
        }
        self
    }

    /// The variable of a new certificate, which is due after two thirds of its life.
    pub fn items(&self, directory: &str, chain_pem: &str, key_pem: &str) -> Items {
        items_of([
            ("crt", chain_pem.to_owned()),
            ("key", key_pem.to_owned()),
            ("directory", directory.to_owned()),
            ("expires_at", self.expires_at.to_string()),
            ("renew_at", self.after_share(2, 3).to_string()),
        ])
    }

    fn after_share(&self, numerator: i64, denominator: i64) -> i64 {
        self.issued_at + (self.expires_at - self.issued_at) * numerator / denominator
    }
}

/// An order that runs, has failed, or that an operator has asked for.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Order {
    /// The time of the next attempt. An operator writes 0.
    pub at: i64,
    pub backoff: i64,
    pub failures: usize,
    /// The time of the first failure.
    pub since: i64,
    /// Empty until an attempt has failed.
    pub error: String,
}

impl Order {
    pub fn of(items: &Items) -> Order {
        Order {
            at: number(items, "at").unwrap_or(0),
            backoff: number(items, "backoff").unwrap_or(0),
            failures: number(items, "failures").unwrap_or(0),
            since: number(items, "since").unwrap_or(0),
            error: text(items, "error"),
        }
    }

    pub fn items(&self) -> Items {
        items_of([
            ("at", self.at.to_string()),
            ("backoff", self.backoff.to_string()),
            ("failures", self.failures.to_string()),
            ("since", self.since.to_string()),
            ("error", self.error.clone()),
        ])
    }

    pub fn is_by_hand(&self) -> bool {
        self.at == 0
    }

    /// What is stored before an attempt, so that the backoff also holds if the attempt never ends.
    pub fn begun(self, now: i64) -> Order {
        let backoff = self.backoff.saturating_mul(2).clamp(FIRST_BACKOFF_SECONDS, BACKOFF_SECONDS_MAX);
        Order { at: now + backoff, backoff, ..self }
    }

    /// `not_before` is the time that the CA has named, or 0.
    pub fn failed(self, error: String, not_before: i64, now: i64) -> Order {
        let since = if self.since == 0 { now } else { self.since };
        let failures = self.failures.saturating_add(1);
        Order { at: self.at.max(not_before), failures, since, error, ..self }
    }
}
