//! The health of a service instance, in Consul's three states.

use serde::{Deserialize, Serialize};

use crate::job::CheckKind;

/// Ordered from worst to best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Default)]
pub enum Health {
    #[default]
    Critical,
    Warning,
    Passing,
}

impl Health {
    /// As Consul spells it.
    pub fn as_str(self) -> &'static str {
        match self {
            Health::Critical => "critical",
            Health::Warning => "warning",
            Health::Passing => "passing",
        }
    }
}

/// The state of one check of an instance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct CheckState {
    pub id: String,
    pub name: String,
    pub kind: CheckKind,
    pub notes: String,
    pub health: Health,
    /// The start of the probe's output when the state last changed.
    pub output: String,
    /// The agent has no result yet, so a state that the servers know still holds.
    pub unprobed: bool,
}
