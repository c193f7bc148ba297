//! What `auto_revert` did about a failed deployment. As in Nomad, only the end of the status description records it.

use std::fmt;

/// Stands between the reason for the failure and the rollback.
const SEPARATOR: &str = " - ";

/// The decision of `auto_revert`. The numbers are those of the job's newest stable version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rollback {
    /// The job returns to this version.
    To(u64),
    NoStableVersion,
    /// The version has the specification that has just failed.
    SameSpecification(u64),
    /// The version that has failed differs from this one only in its counts.
    SameRevision(u64),
    /// The job's namespace no longer allows the version.
    Forbidden(u64),
}

impl Rollback {
    /// The status description of a deployment that has failed for this reason.
    pub fn describe(self, reason: &str) -> String {
        format!("{reason}{SEPARATOR}{self}")
    }

    /// Reads what [`Rollback::describe`] wrote. `None` if `auto_revert` had no part in the description.
    pub fn of_description(description: &str) -> Option<Rollback> {
        let (_, text) = description.rsplit_once(SEPARATOR)?;
        let version = text.split(' ').find_map(|word| word.parse().ok()).unwrap_or(0);
        let all = [
            Self::To(version),
            Self::NoStableVersion,
            Self::SameSpecification(version),
            Self::SameRevision(version),
            Self::Forbidden(version),
        ];
        all.into_iter().find(|rollback| rollback.to_string() == text)
    }
}

impl fmt::Display for Rollback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (version, why) = match self {
            Self::To(version) => return write!(f, "rolling back to job version {version}"),
            Self::NoStableVersion => return f.write_str("no stable job version to auto revert to"),
            Self::SameSpecification(version) => (version, "current job has same specification"),
            Self::SameRevision(version) => (version, "only the counts have changed"),
            Self::Forbidden(version) => (version, "its namespace no longer allows it"),
        };
        write!(f, "not rolling back to stable job version {version} as {why}")
    }
}
