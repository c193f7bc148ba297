//! Intentions as Consul's API lists them.

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{ANY, Rule};

/// Consul's verdict about a service that no intention names shows its default.
pub const UNNAMED: &str = "drover-asks-for-the-default";

/// The response of `connect/intentions/check`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Verdict {
    pub allowed: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Listed {
    source_name: String,
    destination_name: String,
    action: Option<String>,
    pub description: Option<String>,
    pub meta: Option<std::collections::BTreeMap<String, String>>,
    permissions: Option<Vec<IgnoredAny>>,
    #[serde(rename = "JWT")]
    jwt: Option<IgnoredAny>,
    #[serde(rename = "SourceNS")]
    source_ns: Option<String>,
    #[serde(rename = "DestinationNS")]
    destination_ns: Option<String>,
    source_partition: Option<String>,
    source_peer: Option<String>,
    source_owner: Option<String>,
}

impl Listed {
    /// Drover cannot apply HTTP rules, so an intention with some denies.
    pub fn rule(&self) -> Rule<'_> {
        let allows = self.action.as_deref() == Some("allow") && !self.has_http_rules();
        Rule { source: &self.source_name, destination: &self.destination_name, allows }
    }

    /// The source of an allow with its namespace, which only Drover's servers name.
    pub fn allowed_owner(&self) -> Option<(&str, &str)> {
        let owner = self.source_owner.as_deref().filter(|owner| !owner.is_empty() && self.rule().allows)?;
        Some((&self.source_name, owner))
    }

    pub fn has_http_rules(&self) -> bool {
        self.jwt.is_some() || self.permissions.as_ref().is_some_and(|rules| !rules.is_empty())
    }

    /// False if it is about a service of a peer, or of another of Consul's namespaces or partitions.
    pub fn is_local(&self) -> bool {
        let places = [&self.source_ns, &self.destination_ns, &self.source_partition];
        places.into_iter().flatten().all(|place| ["", "default", ANY].contains(&place.as_str()))
            && self.source_peer.as_ref().is_none_or(String::is_empty)
    }
}
