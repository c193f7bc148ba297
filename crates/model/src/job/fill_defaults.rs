//! Fills in Nomad's documented defaults for a job's nested blocks.

use super::defaults::{DEFAULT_CLUSTER, DEFAULT_KILL_TIMEOUT_NS, SECOND_NS};
use super::identity::{DEFAULT_AUDIENCE, DEFAULT_IDENTITY};
use super::limits::NAME_MAX;
use super::{
    Affinity, Artifact, ChangeMode, CheckRestart, DependencyCondition, Job, Service, ServiceCheck,
    ServiceProvider, Spread, Task, TaskGroup, Template, Vault, WorkloadIdentity,
};
use crate::job::{AddressMode, OnUpdate, PayloadRule, PropagationMode, Reconcile};
use crate::wire::Ns;

/// The default weight of an affinity or spread.
const DEFAULT_WEIGHT: i64 = 50;
const DEFAULT_TIME_ZONE: &str = "UTC";

/// The job's names, used by its blocks: services derive theirs from its name, scaling policies from its id.
#[derive(Clone, Copy)]
struct Names<'a> {
    id: &'a str,
    name: &'a str,
    namespace: &'a str,
}

impl Job {
    /// Fills unset fields in all nested blocks. Idempotent.
    pub fn fill_blocks(&mut self) {
        self.name_own_volumes();
        fill_weights(&mut self.affinities, &mut self.spreads);
        if let Some(periodic) = &mut self.periodic {
            periodic.enabled.get_or_insert(true);
            periodic.prohibit_overlap.get_or_insert(false);
            periodic.spec.get_or_insert_default();
            periodic.spec_type.get_or_insert_with(|| "cron".to_owned());
            fill(periodic.time_zone.get_or_insert_default(), DEFAULT_TIME_ZONE);
        }
        if let Some(parameterized) = &mut self.parameterized_job {
            parameterized.payload.fill(PayloadRule::Optional);
        }
        let of_groups = self.task_groups.iter_mut().flat_map(|group| &mut group.depends_on);
        for dependency in self.depends_on.iter_mut().chain(of_groups) {
            dependency.meta.take_if(|meta| meta.is_empty());
            if dependency.condition == DependencyCondition::Unset {
                dependency.condition = DependencyCondition::Healthy;
            }
        }
        self.resolve_mesh_names();
        let job = Names { id: &self.id, name: &self.name, namespace: &self.namespace };
        for group in &mut self.task_groups {
            group.fill_blocks(job);
        }
    }
}

impl TaskGroup {
    fn fill_blocks(&mut self, names: Names<'_>) {
        let Names { id, name: job, namespace } = names;
        fill_weights(&mut self.affinities, &mut self.spreads);
        if let Some(consul) = &mut self.consul {
            fill(&mut consul.cluster, DEFAULT_CLUSTER);
        }
        if let Some(scaling) = &mut self.scaling {
            scaling.enabled.get_or_insert(true);
            scaling.min.get_or_insert(self.count);
            fill(&mut scaling.kind, "horizontal");
            for (key, value) in [("Namespace", namespace), ("Job", id), ("Group", &self.name)] {
                scaling.target.insert(key.to_owned(), value.to_owned());
            }
        }
        if let Some(disconnect) = &mut self.disconnect {
            disconnect.lost_after.get_or_insert(Ns(0));
            disconnect.replace.get_or_insert(true);
            disconnect.reconcile.get_or_insert_default().fill(Reconcile::BestScore);
        }
        // Deprecated fields, which Nomad accepts and discards.
        self.max_client_disconnect = None;
        self.stop_after_client_disconnect = None;
        self.prevent_reschedule_on_lost = false;
        let base = format!("{job}-{}", self.name);
        for service in &mut self.services {
            service.fill_blocks(
                &base,
                namespace,
                &[("JOB", job), ("TASKGROUP", &self.name), ("BASE", &base)],
            );
        }
        for task in &mut self.tasks {
            task.fill_blocks(names, &self.name);
        }
        self.add_sidecars();
    }
}

impl Task {
    fn fill_blocks(&mut self, names: Names<'_>, group: &str) {
        let Names { id, name: job, namespace } = names;
        fill_weights(&mut self.affinities, &mut []);
        let base = format!("{job}-{group}-{}", self.name);
        let words = [("JOB", job), ("TASKGROUP", group), ("TASK", &self.name), ("BASE", &base)];
        for service in &mut self.services {
            fill(&mut service.task_name, &self.name);
            service.fill_blocks(&base, namespace, &words);
        }
        for template in &mut self.templates {
            template.fill_blocks();
        }
        for artifact in &mut self.artifacts {
            artifact.fill_blocks();
        }
        if let Some(vault) = &mut self.vault {
            vault.fill_blocks();
        }
        if let Some(consul) = &mut self.consul {
            fill(&mut consul.cluster, DEFAULT_CLUSTER);
        }
        for mount in &mut self.volume_mounts {
            mount.propagation_mode.fill(PropagationMode::Private);
        }
        for device in &mut self.resources.devices {
            device.count.get_or_insert(1);
            fill_weights(&mut device.affinities, &mut []);
        }
        for policy in &mut self.scaling_policies {
            policy.enabled.get_or_insert(true);
            let target = [("Namespace", namespace), ("Job", id), ("Group", group), ("Task", &self.name)];
            for (key, value) in target {
                policy.target.insert(key.to_owned(), value.to_owned());
            }
        }
        if self.kill_timeout_ns == 0 {
            self.kill_timeout_ns = DEFAULT_KILL_TIMEOUT_NS;
        }
        let own = self
            .identities
            .iter()
            .position(|identity| ["", DEFAULT_IDENTITY].contains(&identity.name.as_str()));
        if let Some(own) = own {
            self.identity = Some(self.identities.remove(own));
        }
        let identity = self.identity.get_or_insert_with(WorkloadIdentity::default_task);
        fill(&mut identity.name, DEFAULT_IDENTITY);
        if identity.audience.is_empty() || identity.name == DEFAULT_IDENTITY {
            identity.audience = vec![DEFAULT_AUDIENCE.to_owned()].into();
        }
    }
}

impl Service {
    /// `base` is the default service name, and `words` are the variables to interpolate.
    fn fill_blocks(&mut self, base: &str, namespace: &str, words: &[(&str, &str)]) {
        fill(&mut self.name, base);
        for (word, value) in words {
            if !self.name.contains('$') {
                break;
            }
            // Names can contain these words too. Validation refuses a result past the limit, so it may end there.
            let word = format!("${{{word}}}");
            let growth = value.len().saturating_sub(word.len());
            let most = (NAME_MAX + 1).saturating_sub(self.name.len()).div_ceil(growth.max(1));
            self.name = self.name.replacen(&word, value, if growth == 0 { usize::MAX } else { most });
        }
        self.address_mode.fill(AddressMode::Auto);
        self.on_update.fill(OnUpdate::RequireHealthy);
        if self.provider == ServiceProvider::Unset {
            self.provider = ServiceProvider::Consul;
        }
        fill(&mut self.cluster, DEFAULT_CLUSTER);
        if self.provider == ServiceProvider::Nomad {
            namespace.clone_into(&mut self.namespace);
        }
        fill(&mut self.namespace, crate::id::DEFAULT_NAMESPACE);
        if let Some(weights) = &mut self.weights {
            // Leave invalid weights for validation to report.
            for weight in [&mut weights.passing, &mut weights.warning] {
                if *weight == 0 {
                    *weight = 1;
                }
            }
        }
        let proxies = self.connect.iter_mut().filter_map(|connect| connect.sidecar_service.as_mut());
        for upstream in
            proxies.filter_map(|sidecar| sidecar.proxy.as_mut()).flat_map(|proxy| &mut proxy.upstreams)
        {
            upstream.mesh_gateway.get_or_insert_default();
        }
        let own = self.check_restart.take();
        for check in &mut self.checks {
            check.on_update.fill(self.on_update.clone());
            fill(&mut check.task_name, &self.task_name);
            check.fill_blocks(&self.name, own.as_ref());
        }
    }
}

impl ServiceCheck {
    fn fill_blocks(&mut self, service: &str, of_service: Option<&CheckRestart>) {
        fill(&mut self.name, &format!("service: \"{service}\" check"));
        if self.check_restart.is_none() {
            self.check_restart = of_service.cloned();
        }
        for count in [
            &mut self.success_before_passing,
            &mut self.failures_before_critical,
            &mut self.failures_before_warning,
        ] {
            *count = (*count).max(0);
        }
        if let Some(restart) = &mut self.check_restart {
            if let Some(of_service) = of_service {
                restart.limit = if restart.limit > 0 { restart.limit } else { of_service.limit };
                restart.grace = restart.grace.or(of_service.grace);
                restart.ignore_warnings |= of_service.ignore_warnings;
            }
            restart.grace.get_or_insert(Ns(SECOND_NS));
        }
    }
}

impl Template {
    fn fill_blocks(&mut self) {
        let mode = self.change_mode.get_or_insert(ChangeMode::Restart);
        let signal = self
            .change_signal
            .get_or_insert_with(|| if *mode == ChangeMode::Signal { "SIGHUP" } else { "" }.to_owned());
        *signal = signal.to_uppercase();
        self.splay.get_or_insert(Ns(5 * SECOND_NS));
        self.perms.get_or_insert_with(|| "0644".to_owned());
        self.left_delim.get_or_insert_with(|| "{{".to_owned());
        self.right_delim.get_or_insert_with(|| "}}".to_owned());
        if let Some(script) = &mut self.change_script {
            script.timeout.get_or_insert(Ns(5 * SECOND_NS));
        }
    }
}

impl Artifact {
    fn fill_blocks(&mut self) {
        let mode = self.getter_mode.get_or_insert_default();
        fill(mode, "any");
        // A single file keeps the last part of its source as its name.
        let file = self.getter_source.trim_end_matches('/').rsplit('/').next().filter(|_| mode == "file");
        self.relative_dest.get_or_insert_with(|| format!("local/{}", file.unwrap_or_default()));
    }
}

impl Vault {
    fn fill_blocks(&mut self) {
        // Policies belong to a Vault login method that Nomad has removed.
        self.policies.clear();
        self.env.get_or_insert(true);
        self.disable_file.get_or_insert(false);
        self.namespace.get_or_insert_default();
        self.allow_token_expiration.get_or_insert(false);
        fill(&mut self.cluster, DEFAULT_CLUSTER);
        self.change_mode.get_or_insert(ChangeMode::Restart);
        self.change_signal.get_or_insert_with(|| "SIGHUP".to_owned());
    }
}

fn fill_weights(affinities: &mut [Affinity], spreads: &mut [Spread]) {
    for affinity in affinities {
        affinity.weight.get_or_insert(DEFAULT_WEIGHT);
    }
    for spread in spreads {
        spread.weight.get_or_insert(DEFAULT_WEIGHT);
    }
}

fn fill(text: &mut String, default: &str) {
    if text.is_empty() {
        default.clone_into(text);
    }
}
