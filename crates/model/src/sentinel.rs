//! A Sentinel policy: a program that decides whether a job or a volume is admitted.

use serde::{Deserialize, Serialize};

use crate::eval::named;

named!(
    /// What a policy judges.
    Scope {
        #[default]
        SubmitJob = "submit-job",
        SubmitHostVolume = "submit-host-volume",
        SubmitCsiVolume = "submit-csi-volume",
    }
);

named!(
    /// What happens when a policy fails.
    EnforcementLevel {
        /// The request gets a warning.
        #[default]
        Advisory = "advisory",
        /// The request is refused, unless it overrides the policy.
        SoftMandatory = "soft-mandatory",
        /// The request is refused.
        HardMandatory = "hard-mandatory",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct SentinelPolicy {
    pub name: String,
    pub description: String,
    pub scope: Scope,
    pub enforcement_level: EnforcementLevel,
    /// The program, as it was submitted.
    pub policy: String,
    pub create_index: u64,
    pub modify_index: u64,
}
