//! What the node of a proxy has seen when it asked for the hosts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Items;

const ITEM: &str = "report";

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// A fault of the proxy as a whole.
    pub trouble: Option<Finding>,
    /// By host.
    pub findings: BTreeMap<String, Findings>,
    /// The hosts by the status of the last response, as far as they fit into a variable.
    pub answers: BTreeMap<u16, Vec<String>>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Findings {
    pub certificate: Option<Finding>,
    pub requests: Option<Finding>,
    /// That of the route whose requests fail. Empty for the whole host.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Finding {
    pub since: i64,
    /// It continues a sentence that begins with the proxy, such as "cannot connect to 10.0.0.2:20000".
    pub text: String,
}

impl Report {
    /// A report that cannot be read is empty, and its node writes it again.
    pub fn of(items: &Items) -> Report {
        items.get(ITEM).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    pub fn items(&self) -> Items {
        Items::from([(ITEM.to_owned(), serde_json::to_string(self).unwrap_or_default())])
    }
}
