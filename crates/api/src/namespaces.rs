//! Types of the namespaces API.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::codec::encode;
use serde_json::Value;

use crate::shape::shape;

shape! {
    /// A set of jobs, variables and volumes with names and permissions of its own.
    Namespace {
        /// The drivers and network modes that its jobs may use.
        "Capabilities" capabilities: Option<Capabilities>,
        /// Not supported. A namespace that sets it is refused.
        "ConsulConfiguration" consul_configuration: Option<Value> as Option<Allowance>,
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: Option<String>,
        /// Metadata for operators.
        "Meta" meta: Option<BTreeMap<String, String>>,
        "ModifyIndex" modify_index: u64,
        /// The name of the namespace.
        "Name" name: String,
        /// Not supported. A namespace that sets it is refused.
        "NodePoolConfiguration" node_pool_configuration: Option<Value> as Option<Allowance>,
        /// Claims for the workload identities that name them in `extra_claims`.
        "OptionalExtraClaims" optional_extra_claims: Option<BTreeMap<String, String>>,
        /// With ACLs, its jobs may evict allocations of lower priority in other namespaces too. A write without this field
        /// leaves it as it is, and `false` takes it back. Nomad does not have this.
        "PreemptOthers" preempt_others: Option<bool> = empty,
        /// The quota that limits its jobs, if any.
        "Quota" quota: String,
        /// Claims that every workload identity gets under `extra_claims`. Values may hold `${job.id}` and the like.
        "RequiredExtraClaims" required_extra_claims: Option<BTreeMap<String, String>>,
        /// Not supported. A namespace that sets it is refused.
        "VaultConfiguration" vault_configuration: Option<Value> as Option<Allowance>,
    }
    /// The clusters or pools that a namespace's jobs may use. Drover refuses it.
    Allowance as "NamespaceAllowance" {
        /// The names that are allowed.
        "Allowed" allowed: Option<Vec<String>>,
        /// The name for jobs that give none.
        "Default" default: String,
        /// The names that are denied.
        "Denied" denied: Option<Vec<String>>,
    }
    /// What a namespace's jobs may use.
    Capabilities as "NamespaceCapabilities" {
        /// Network modes that are refused.
        "DisabledNetworkModes" disabled_network_modes: Option<Vec<String>>,
        /// Drivers that are refused.
        "DisabledTaskDrivers" disabled_task_drivers: Option<Vec<String>>,
        /// If not empty, the only network modes that are allowed.
        "EnabledNetworkModes" enabled_network_modes: Option<Vec<String>>,
        /// If not empty, the only drivers that are allowed.
        "EnabledTaskDrivers" enabled_task_drivers: Option<Vec<String>>,
        /// The highest priority that a job may have. Nomad does not have this.
        "MaxPriority" max_priority: Option<i64> = empty,
        /// Who may set `protected` in a group: `anyone` (the default), `operators` or `nobody`. Operators are tokens with
        /// `node:write`. Nomad does not have this.
        "ProtectedBy" protected_by: Option<String> = empty,
    }
}

/// A content hash in base64.
pub(crate) fn hash(content: &[u8]) -> String {
    STANDARD.encode(model::codec::digest(content))
}

impl From<&model::Namespace> for Namespace {
    fn from(namespace: &model::Namespace) -> Self {
        let plain = model::Namespace { create_index: 0, modify_index: 0, ..namespace.clone() };
        let map = |map: &BTreeMap<String, String>| (!map.is_empty()).then(|| map.clone());
        Namespace {
            name: namespace.name.clone(),
            description: namespace.description.clone(),
            quota: namespace.quota.clone(),
            meta: map(&namespace.meta),
            required_extra_claims: map(&namespace.required_extra_claims),
            optional_extra_claims: map(&namespace.optional_extra_claims),
            capabilities: namespace.capabilities.as_ref().map(Capabilities::from),
            preempt_others: namespace.preempt_others.then_some(true),
            hash: Some(hash(&encode(&plain))),
            create_index: namespace.create_index,
            modify_index: namespace.modify_index,
            ..Namespace::default()
        }
    }
}

impl From<Namespace> for model::Namespace {
    fn from(namespace: Namespace) -> Self {
        model::Namespace {
            name: namespace.name,
            description: namespace.description,
            quota: namespace.quota,
            meta: namespace.meta.unwrap_or_default(),
            required_extra_claims: namespace.required_extra_claims.unwrap_or_default(),
            optional_extra_claims: namespace.optional_extra_claims.unwrap_or_default(),
            capabilities: namespace.capabilities.map(model::namespace::Capabilities::from),
            preempt_others: namespace.preempt_others.unwrap_or_default(),
            ..model::Namespace::default()
        }
    }
}

impl From<&model::namespace::Capabilities> for Capabilities {
    fn from(capabilities: &model::namespace::Capabilities) -> Self {
        let list = |list: &Vec<String>| (!list.is_empty()).then(|| list.clone());
        Capabilities {
            disabled_network_modes: list(&capabilities.disabled_network_modes),
            disabled_task_drivers: list(&capabilities.disabled_task_drivers),
            enabled_network_modes: list(&capabilities.enabled_network_modes),
            enabled_task_drivers: list(&capabilities.enabled_task_drivers),
            max_priority: Some(capabilities.max_priority).filter(|highest| *highest != 0),
            protected_by: Some(capabilities.protected_by.clone()).filter(|who| !who.is_empty()),
        }
    }
}

impl From<Capabilities> for model::namespace::Capabilities {
    fn from(capabilities: Capabilities) -> Self {
        model::namespace::Capabilities {
            disabled_network_modes: capabilities.disabled_network_modes.unwrap_or_default(),
            disabled_task_drivers: capabilities.disabled_task_drivers.unwrap_or_default(),
            enabled_network_modes: capabilities.enabled_network_modes.unwrap_or_default(),
            enabled_task_drivers: capabilities.enabled_task_drivers.unwrap_or_default(),
            max_priority: capabilities.max_priority.unwrap_or_default(),
            protected_by: capabilities.protected_by.unwrap_or_default(),
        }
    }
}
