//! How a version of a job came about, and who asked for it.

use serde::{Deserialize, Serialize};

use super::Job;

/// Unlike [`Job::nomad_token_id`], it is no part of the specification, and no later version takes it over.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Origin {
    pub cause: Cause,
    /// Empty without ACLs, for a task, and for the servers.
    pub accessor_id: String,
    /// The caller's name at the time. It outlasts the token.
    pub name: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
pub enum Cause {
    #[default]
    Run,
    Revert,
    AutoRevert,
    Scale,
    Autoscale,
    Stop,
    Dispatch,
    /// It repeats what a restored backup wants.
    Restore,
}

impl Cause {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Cause::Run => "run",
            Cause::Revert => "revert",
            Cause::AutoRevert => "auto-revert",
            Cause::Scale => "scale",
            Cause::Autoscale => "autoscale",
            Cause::Stop => "stop",
            Cause::Dispatch => "dispatch",
            Cause::Restore => "restore",
        }
    }
}

impl Origin {
    /// The origin of a version that no token has asked for.
    pub fn of(cause: Cause) -> Box<Origin> {
        Box::new(Origin { cause, ..Origin::default() })
    }
}

impl Job {
    /// True if this version returns to an earlier one. It waits for no other job, because one reverts when things are
    /// broken.
    pub fn is_revert(&self) -> bool {
        self.origin.as_ref().is_some_and(|origin| matches!(origin.cause, Cause::Revert | Cause::AutoRevert))
    }
}
