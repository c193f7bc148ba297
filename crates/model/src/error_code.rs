//! The stable codes of the errors on which callers branch.
//!
//! An error's text stays as Nomad words it, so the code goes into a header of the API, or into a field of a message
//! between agents. Nomad sends no code, and only this file knows its sentences.

use serde::{Deserialize, Serialize};

use crate::Named;
use crate::eval::named;
use crate::job::IndexConflict;

named!(
    /// What kind of error an answer reports. A code never changes its name or its meaning.
    ErrorCode {
        /// No leader took the request, so it had no effect.
        NoLeader = "no-leader",
        /// This agent has a fault of its own, and has done nothing of the request.
        NotCarriedOut = "not-carried-out",
        /// The write may or may not have happened.
        OutcomeUnknown = "outcome-unknown",
        PermissionDenied = "permission-denied",
        AclsDisabled = "acls-disabled",
        /// The node's agent has no session with any server.
        NoPathToNode = "no-path-to-node",
        /// The job's index is not the one that the registration enforces.
        JobIndexConflict = "job-index-conflict",
        /// The version can start without its data, and the request does not accept that.
        LosesData = "loses-data",
        UnknownJobVersion = "unknown-job-version",
        /// The periodic job is stopped, disabled or parameterized.
        PeriodicInactive = "periodic-inactive",
        /// The job has a block that only works with Consul.
        NeedsConsul = "needs-consul",
        /// Between agents: the server is too old for this query of a template.
        UnknownQuery = "unknown-query",
        /// Between agents: the node's id is registered with another secret.
        WrongNodeSecret = "wrong-node-secret",
        /// In a task's event: the task has started without its predecessor's files.
        DiskNotMigrated = "disk-not-migrated",
        /// Any error without a code that this release knows. The API never sends it.
        #[default]
        Other = "other",
    }
);

type IsSentence = fn(&str) -> bool;

/// How Nomad words each error. The first match counts.
const SENTENCES: [(ErrorCode, IsSentence); 8] = [
    // A write is sent again after this error, so a text that only quotes it must not match.
    (ErrorCode::NoLeader, |text| text == "No cluster leader"),
    (ErrorCode::PermissionDenied, |text| text == "Permission denied"),
    // The stored events of tasks that an agent of 0.5.0 has started.
    (ErrorCode::DiskNotMigrated, |text| text.starts_with("Started with empty directories")),
    (ErrorCode::AclsDisabled, |text| text.contains("ACL support disabled")),
    (ErrorCode::NoPathToNode, |text| text.contains("No path to node")),
    (ErrorCode::JobIndexConflict, |text| IndexConflict::within(text).is_some()),
    (ErrorCode::UnknownJobVersion, |text| text.contains(" version ") && text.ends_with("not found")),
    (ErrorCode::PeriodicInactive, |text| text.contains("non-tracked job")),
];

impl ErrorCode {
    /// The header that carries the code.
    pub const HEADER: &str = "x-drover-error-code";

    /// The code of an error, from the value of [`Self::HEADER`] or of a field. The text counts only without one.
    pub fn of(header: Option<impl AsRef<[u8]>>, text: &str) -> ErrorCode {
        match header {
            Some(name) => str::from_utf8(name.as_ref()).ok().and_then(Self::from_name).unwrap_or_default(),
            None => Self::of_sentence(text),
        }
    }

    /// True if the request has had no effect, and may succeed elsewhere. Even a write can then be sent again.
    pub fn another_server_may_help(self) -> bool {
        matches!(self, Self::NoLeader | Self::NotCarriedOut)
    }

    fn of_sentence(text: &str) -> ErrorCode {
        // Nomad adds this each time that it forwards a request.
        let text = text.trim_start_matches("rpc error: ");
        SENTENCES.iter().find(|(_, is_sentence)| is_sentence(text)).map_or(Self::Other, |(code, _)| *code)
    }
}
