//! Constraints implied by the features that a job uses, so that it is placed only on nodes that support them.

use std::collections::BTreeSet;

use sorting::Inserted;

use super::identity::{DEFAULT_AUDIENCE, DEFAULT_IDENTITY};
use super::{ChangeMode, Constraint, Job, ServiceProvider, TaskGroup};
use crate::FeatureLevel;

/// The CNI plugins that a bridge network needs.
const BRIDGE_PLUGINS: [&str; 5] = ["bridge", "firewall", "host-local", "loopback", "portmap"];

impl Job {
    /// Adds each group's implied constraints, unless they are already present.
    pub fn add_implied_constraints(&mut self) {
        for group in &mut self.task_groups {
            let key = |constraint: &Constraint| {
                (constraint.l_target.clone(), constraint.operand.clone(), constraint.r_target.clone())
            };
            let implied = implied_by(group);
            let mut present: BTreeSet<_> = group.constraints.iter().map(key).inserted();
            group
                .constraints
                .extend(implied.into_iter().filter(|constraint| present.insert(key(constraint))));
        }
    }
}

fn constraint(l_target: impl Into<String>, operand: &str, r_target: impl Into<String>) -> Constraint {
    Constraint { l_target: l_target.into(), operand: operand.into(), r_target: r_target.into() }
}

fn implied_by(group: &TaskGroup) -> Vec<Constraint> {
    let mut wanted = Vec::new();
    if group.tasks.iter().any(|task| task.vault.is_some()) {
        wanted.push(constraint("${attr.vault.version}", "semver", ">= 0.6.1"));
    }
    let signals = signals(group);
    if !signals.is_empty() {
        let signals: Vec<_> = signals.into_iter().collect();
        wanted.push(constraint("${attr.os.signals}", "set_contains", signals.join(",")));
    }
    let of_provider =
        |provider| group.all_services().filter(|service| service.provider == provider).collect::<Vec<_>>();
    let native = of_provider(ServiceProvider::Nomad);
    if !native.is_empty() {
        wanted.push(constraint("${attr.nomad.service_discovery}", "=", "true"));
    }
    if native.iter().any(|service| !service.checks.is_empty()) {
        wanted.push(constraint("${attr.nomad.version}", "semver", ">= 1.4.0"));
    }
    if !of_provider(ServiceProvider::Consul).is_empty() {
        wanted.push(constraint("${attr.consul.version}", "semver", ">= 1.8.0"));
    }
    let partitions = group.consul.iter().chain(group.tasks.iter().filter_map(|task| task.consul.as_ref()));
    for partition in partitions.map(|consul| &consul.partition).filter(|partition| !partition.is_empty()) {
        wanted.push(constraint("${attr.consul.partition}", "=", partition.as_str()));
    }
    let providers: BTreeSet<_> =
        group.tasks.iter().flat_map(|task| &task.secrets).map(|secret| secret.provider.as_str()).inserted();
    for provider in providers {
        wanted.push(constraint(format!("${{attr.plugins.secrets.{provider}.version}}"), "is_set", ""));
    }
    if group.networks.iter().any(|network| network.mode == "bridge") {
        let plugin = |name| constraint(format!("${{attr.plugins.cni.version.{name}}}"), "semver", ">= 0.4.0");
        wanted.extend(BRIDGE_PLUGINS.into_iter().map(plugin));
    }
    if group.tasks.iter().any(needs_identities) {
        wanted.push(constraint("${attr.nomad.version}", "semver", ">= 1.7.0-a"));
    }
    // Every served agent meets these. Without them, an unchanged job file would make a new version.
    if group.has_rolling_templates() {
        wanted.push(constraint("${attr.drover.feature_level}", ">=", FeatureLevel::PACING.to_string()));
    }
    if group.tasks.iter().any(|task| {
        task.pre_stop.is_some()
            || task.needed_driver().is_none()
            || task.native_for().is_some() && task.identity.as_ref().is_some_and(|identity| identity.env)
    }) {
        wanted.push(constraint("${attr.drover.feature_level}", ">=", FeatureLevel::RELEASE_0_4.to_string()));
    }
    if group.has_clean_exits() {
        wanted.push(constraint("${attr.drover.feature_level}", ">=", FeatureLevel::RELEASE_0_6.to_string()));
    }
    wanted
}

fn signals(group: &TaskGroup) -> BTreeSet<&str> {
    let mut signals = BTreeSet::new();
    for task in &group.tasks {
        signals.insert(task.kill_signal.as_str());
        if let Some(vault) = task.vault.as_ref().filter(|vault| vault.change_mode == Some(ChangeMode::Signal))
        {
            signals.extend(vault.change_signal.as_deref());
        }
        let templates =
            task.templates.iter().filter(|template| template.change_mode == Some(ChangeMode::Signal));
        signals.extend(templates.filter_map(|template| template.change_signal.as_deref()));
        let identities = task.identities.iter().filter(|identity| identity.change_mode == ChangeMode::Signal);
        signals.extend(identities.map(|identity| identity.change_signal.as_str()));
    }
    signals.remove("");
    signals
}

/// True if the task uses more than the default identity, which the oldest Nomad agents do not support.
fn needs_identities(task: &super::Task) -> bool {
    let plain = |identity: &super::WorkloadIdentity| {
        identity.name == DEFAULT_IDENTITY && identity.audience.iter().eq([DEFAULT_AUDIENCE])
    };
    !task.identities.is_empty() && !task.identities.iter().all(plain)
}
