//! A namespace, which separates one team's jobs, variables and permissions from others.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::eval::named;
use crate::id::DEFAULT_NAMESPACE;
use crate::job::Job;
use crate::name_rules::{check_description, check_name};
use crate::reported::Named;

/// The most bytes of the names and values of a namespace's claims. A token has to fit into a header.
const CLAIM_BYTES_MAX: usize = 4 << 10;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Namespace {
    pub name: String,
    pub description: String,
    /// The name of its quota; empty for none.
    pub quota: String,
    pub meta: BTreeMap<String, String>,
    /// `None` allows everything.
    pub capabilities: Option<Capabilities>,
    /// Claims that every workload identity gets. The values may hold `${job.id}` and the like.
    pub required_extra_claims: BTreeMap<String, String>,
    /// Claims for the identities that name them.
    pub optional_extra_claims: BTreeMap<String, String>,
    /// With ACLs, its jobs may evict the allocations of other namespaces too.
    pub preempt_others: bool,
    pub create_index: u64,
    pub modify_index: u64,
}

/// What a namespace's jobs may use. An empty `enabled_` list allows all.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Capabilities {
    pub enabled_task_drivers: Vec<String>,
    pub disabled_task_drivers: Vec<String>,
    pub enabled_network_modes: Vec<String>,
    pub disabled_network_modes: Vec<String>,
    /// The highest priority of a job; 0 for the servers' limit.
    pub max_priority: i64,
    /// Who may set `protected`: one of the words of [`Protectors`], or empty.
    pub protected_by: String,
}

named!(
    /// Who may register a protected group in a namespace.
    Protectors {
        #[default]
        Anyone = "anyone",
        /// Tokens with `node:write`, whose drains it holds up.
        Operators = "operators",
        Nobody = "nobody",
    }
);

impl Namespace {
    /// The namespace that every cluster has.
    pub fn built_in() -> Self {
        Namespace {
            name: DEFAULT_NAMESPACE.to_owned(),
            description: "Default shared namespace".to_owned(),
            ..Namespace::default()
        }
    }

    /// The namespace's validation errors.
    pub fn faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        if check_name(&self.name, false).is_err() {
            faults.push(format!("invalid name \"{}\". Must match regex ^[a-zA-Z0-9-]{{1,128}}$", self.name));
        }
        if let Err(fault) = check_description(&self.description) {
            faults.push(fault.to_string());
        }
        if let Some(Capabilities { max_priority, protected_by, .. }) = &self.capabilities {
            if *max_priority < 0 {
                faults.push("max_priority cannot be negative".to_owned());
            }
            if !protected_by.is_empty() && <Protectors as Named>::from_name(protected_by).is_none() {
                faults.push(format!(
                    "protected_by must be \"anyone\", \"operators\" or \"nobody\", not {protected_by:.64?}"
                ));
            }
        }
        if self.extra_claims().any(|(name, _)| name.is_empty()) {
            faults.push("an extra claim has no name".to_owned());
        }
        if self.extra_claims().map(|(name, value)| name.len() + value.len()).sum::<usize>() > CLAIM_BYTES_MAX
        {
            faults.push(format!("the extra claims have more than {CLAIM_BYTES_MAX} bytes"));
        }
        faults
    }

    pub fn protectors(&self) -> Protectors {
        self.capabilities.as_ref().and_then(|own| Named::from_name(&own.protected_by)).unwrap_or_default()
    }

    /// The optional and the required claims.
    pub fn extra_claims(&self) -> impl Iterator<Item = (&String, &String)> {
        self.optional_extra_claims.iter().chain(&self.required_extra_claims)
    }

    /// The error for the first claim that a job asks for and the namespace does not have.
    pub fn missing_claim(&self, job: &Job) -> Option<String> {
        let claim = job.extra_claims().find(|name| {
            !self.optional_extra_claims.contains_key(name) && !self.required_extra_claims.contains_key(name)
        })?;
        Some(format!(
            "extra claim {claim:?} is not among the optional_extra_claims of namespace {:?}",
            self.name
        ))
    }

    /// Errors for all that a job uses but the namespace forbids.
    pub fn forbidden(&self, job: &Job) -> Vec<String> {
        let Some(capabilities) = &self.capabilities else { return Vec::new() };
        let refused = |enabled: &[String], disabled: &[String], used: &str| {
            let used = |known: &String| known == used;
            (!enabled.is_empty() && !enabled.iter().any(used)) || disabled.iter().any(used)
        };
        let drivers =
            job.task_groups.iter().flat_map(|group| &group.tasks).filter_map(|task| task.needed_driver());
        let drivers: Vec<&str> = drivers
            .filter(|driver| {
                refused(&capabilities.enabled_task_drivers, &capabilities.disabled_task_drivers, driver)
            })
            .collect();
        let modes = job
            .task_groups
            .iter()
            .flat_map(|group| &group.networks)
            .map(|network| if network.mode.is_empty() { "host" } else { network.mode.as_str() });
        let modes: Vec<&str> = modes
            .filter(|mode| {
                refused(&capabilities.enabled_network_modes, &capabilities.disabled_network_modes, mode)
            })
            .collect();
        let word = |what: &str, used: &[&str]| match used {
            [] => None,
            [one] => Some(format!("used {what} \"{one}\" is not allowed in namespace \"{}\"", self.name)),
            several => {
                let list: Vec<String> = several.iter().map(|one| format!("\"{one}\"")).collect();
                let list = list.join(" ");
                Some(format!("used {what}s [{list}] are not allowed in namespace \"{}\"", self.name))
            }
        };
        let (name, highest) = (&self.name, capabilities.max_priority);
        let priority = (highest > 0 && job.priority > highest).then(|| {
            format!(
                "priority {} is above the max_priority of namespace {name:?}, which is {highest}",
                job.priority
            )
        });
        let protected = (self.protectors() == Protectors::Nobody
            && job.task_groups.iter().any(|group| group.protected))
        .then(|| format!("protected groups are not allowed in namespace {name:?}"));
        [word("task driver", &drivers), word("group network mode", &modes), priority, protected]
            .into_iter()
            .flatten()
            .collect()
    }
}
