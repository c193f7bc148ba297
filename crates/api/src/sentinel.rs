//! Types of the API of Sentinel policies.

use model::codec::encode;
use model::name_rules::{NAME_MAX, check_description, check_name};
use model::sentinel::{EnforcementLevel, Scope, SentinelPolicy};

use crate::namespaces::hash;
use crate::shape::shape;

const SCOPES: [Scope; 3] = [Scope::SubmitJob, Scope::SubmitHostVolume, Scope::SubmitCsiVolume];
const LEVELS: [EnforcementLevel; 3] =
    [EnforcementLevel::Advisory, EnforcementLevel::SoftMandatory, EnforcementLevel::HardMandatory];

shape! {
    /// A program that decides whether a job or a volume is admitted.
    Policy as "SentinelPolicy" {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        /// What a failure does. `advisory` warns, `soft-mandatory` refuses unless the request sets `PolicyOverride`, and
        /// `hard-mandatory` refuses.
        "EnforcementLevel" enforcement_level: String,
        "Hash" hash: String,
        "ModifyIndex" modify_index: u64,
        /// The name of the policy: letters, digits, hyphens and underscores.
        "Name" name: String,
        /// The program, in the Sentinel language.
        "Policy" policy: String,
        /// What the policy judges: `submit-job`, `submit-host-volume` or `submit-csi-volume`. Drover refuses every CSI
        /// volume before a policy sees it.
        "Scope" scope: String,
    }
    /// A Sentinel policy in a list, without its program.
    PolicyStub as "SentinelPolicyStub" like Policy {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "EnforcementLevel" enforcement_level: String,
        "Hash" hash: String,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Scope" scope: String,
    }
    /// What a policy would say about the jobs or the volumes that exist.
    DryRun as "SentinelDryRun" {
        /// How many were judged.
        "Checked" checked: u64,
        /// Those that fail the policy.
        "Failed" failed: Vec<Violation>,
        /// How many were left out, because the token cannot read them or the dry run reached a limit.
        "Unchecked" unchecked: u64,
    }
    /// A job or a volume that fails a policy.
    Violation as "SentinelViolation" {
        /// The id of the job or the volume.
        "ID" id: String,
        /// What its submitter would be told.
        "Message" message: String,
        "Namespace" namespace: String,
    }
}

impl Policy {
    /// Converts to a stored policy. The program is not looked at.
    ///
    /// # Errors
    ///
    /// A line for each invalid field.
    pub fn into_model(self) -> Result<SentinelPolicy, Vec<String>> {
        let name = check_name(&self.name, true).map_err(|fault| {
            format!("{fault}: use 1 to {NAME_MAX} letters, digits, hyphens and underscores")
        });
        let description = check_description(&self.description).map_err(|fault| fault.to_string());
        let scope = one_of("scope", &self.scope, SCOPES, Scope::as_str);
        let level = one_of("enforcement level", &self.enforcement_level, LEVELS, EnforcementLevel::as_str);
        match (name, description, scope, level) {
            (Ok(()), Ok(()), Ok(scope), Ok(enforcement_level)) => {
                let Policy { name, description, policy, .. } = self;
                Ok(SentinelPolicy {
                    name,
                    description,
                    scope,
                    enforcement_level,
                    policy,
                    ..Default::default()
                })
            }
            (name, description, scope, level) => {
                Err([name.err(), description.err(), scope.err(), level.err()].into_iter().flatten().collect())
            }
        }
    }
}

impl From<&SentinelPolicy> for Policy {
    fn from(policy: &SentinelPolicy) -> Self {
        let PolicyStub { create_index, description, enforcement_level, hash, modify_index, name, scope } =
            policy.into();
        let policy = policy.policy.clone();
        Policy { create_index, description, enforcement_level, hash, modify_index, name, policy, scope }
    }
}

impl From<&SentinelPolicy> for PolicyStub {
    fn from(policy: &SentinelPolicy) -> Self {
        PolicyStub {
            create_index: policy.create_index,
            description: policy.description.clone(),
            enforcement_level: policy.enforcement_level.as_str().to_owned(),
            hash: hash(&encode(&SentinelPolicy { create_index: 0, modify_index: 0, ..policy.clone() })),
            modify_index: policy.modify_index,
            name: policy.name.clone(),
            scope: policy.scope.as_str().to_owned(),
        }
    }
}

fn one_of<T: Copy>(what: &str, given: &str, all: [T; 3], name: fn(T) -> &'static str) -> Result<T, String> {
    let [first, second, third] = all.map(name);
    let found = all.into_iter().find(|one| name(*one) == given);
    found.ok_or_else(|| format!("invalid {what} \"{given:.80}\": use {first}, {second} or {third}"))
}
