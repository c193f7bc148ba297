//! Warnings about valid jobs.

use std::collections::BTreeSet;

use sorting::Inserted;

use super::VAULT_IDENTITY;
use super::identity::DEFAULT_IDENTITY;
use super::validate::Faults;
use super::{ChangeMode, Job, JobType, Task, TaskGroup, WorkloadIdentity};

impl Job {
    /// The job's warnings. `memory_max` has no effect unless the cluster enables `memory_oversubscription`.
    pub fn warnings(&self, memory_oversubscription: bool) -> Vec<String> {
        let mut warnings = self.bare_word_warnings();
        warnings.extend(self.bare_number_warnings());
        warnings.extend(self.mesh_services().flat_map(super::Service::idle_mesh_keys));
        for task in self.task_groups.iter().flat_map(|group| &group.tasks) {
            let named = task.identities.iter().any(|identity| identity.name == VAULT_IDENTITY);
            if named && task.vault.is_none() {
                let name = &task.name;
                warnings
                    .push(format!("Task {name} has an identity called {VAULT_IDENTITY} but no vault block"));
            }
        }
        for group in &self.task_groups {
            let inner = group.warnings(&self.kind);
            if !inner.is_empty() {
                warnings.push(format!("Group \"{}\" has warnings: {inner}", group.name));
            }
        }
        let promoting = |group: &&TaskGroup| group.update.as_ref().is_some_and(|update| update.auto_promote);
        let promoted = self.task_groups.iter().filter(promoting).count();
        let manual = |group: &TaskGroup| {
            group.update.as_ref().is_some_and(|update| update.canary > 0 && !update.auto_promote)
        };
        if promoted > 0 && self.task_groups.iter().any(manual) {
            warnings
                .push("auto_promote must be true for all groups to enable automatic promotion".to_owned());
        }
        if self
            .periodic
            .as_ref()
            .is_some_and(|periodic| periodic.spec.as_ref().is_some_and(|spec| !spec.is_empty()))
        {
            warnings.push(
                "cron is deprecated and may be removed in a future release. Use crons instead".to_owned(),
            );
        }
        for group in &self.task_groups {
            group.delay_warnings(&mut warnings);
            warnings.extend(group.surge_warning());
        }
        for group in self.task_groups.iter().filter(|_| !memory_oversubscription) {
            for task in group.tasks.iter().filter(|task| task.resources.memory_max_mb != 0) {
                warnings.push(format!(
                    "Memory oversubscription is not enabled; Task \"{}.{}\" memory_max value will be ignored. Update \
                     the Scheduler Configuration to allow oversubscription.",
                    group.name, task.name
                ));
            }
        }
        Faults::from_lines(warnings).lines().to_vec()
    }
}

impl TaskGroup {
    fn warnings(&self, kind: &JobType) -> Faults {
        let mut warnings = Faults::default();
        let parallel = self.update.as_ref().map_or(0, |update| update.max_parallel);
        if *kind == JobType::Service && self.count > 1 && parallel > self.count {
            warnings.add(format!(
                "Update max parallel count is greater than task group count ({parallel} > {}). A destructive change \
                 would result in the simultaneous replacement of all allocations.",
                self.count
            ));
        }
        let has_canaries =
            *kind == JobType::Service && self.update.as_ref().is_some_and(|update| update.canary > 0);
        for claim in self
            .csi_claims(0)
            .filter(|claim| has_canaries && !claim.request.per_alloc && !claim.goes_with(claim, true))
        {
            warnings.add(format!(
                "Volume \"{}\" is for one allocation at a time, so a canary waits for as long as the allocation that \
                 it should replace runs. Remove canary from the update block.",
                claim.name
            ));
        }
        for volume in self.pinning_volumes().filter(|volume| has_canaries && !volume.allows_many_writers()) {
            warnings.add(format!(
                "The group is protected and writes host volume {:?}, so a canary waits for as long as the allocation \
                 that it should replace runs. Remove canary from the update block.",
                volume.source
            ));
        }
        if has_canaries && self.kept_directories(0).any(|directory| directory == super::Directory::Disk) {
            warnings.add(
                "A canary runs beside the allocation that it will replace, so it cannot get the disk despite sticky or \
                 migrate, and waits if that has files. Remove canary from the update block, or set cache = true in \
                 ephemeral_disk.",
            );
        }
        if self.networks.iter().any(|network| network.mbits > 0) {
            warnings.add(
                "mbits has been deprecated as of Nomad 0.12.0. Please remove mbits from the network block",
            );
        }
        for service in &self.services {
            for text in service.identity.iter().flat_map(WorkloadIdentity::audience_warning) {
                warnings.add(format!("Service \"{}\": {text}", service.name));
            }
        }
        for task in &self.tasks {
            let inner = task.warnings();
            if !inner.is_empty() {
                warnings.add(format!("Task \"{}\" has warnings: {inner}", task.name));
            }
        }
        warnings
    }

    /// Warns about shutdown delays: services should be deregistered some time before their tasks stop.
    fn delay_warnings(&self, warnings: &mut Vec<String>) {
        let name = &self.name;
        // A protected single instance has no other one to which its callers could turn meanwhile.
        if self.shutdown_delay_ns.is_some() || (self.protected && self.count == 1) {
            return;
        }
        // Connect sidecars and gateways handle their own delay.
        let without_delay = |task: &&Task| task.shutdown_delay_ns == 0 && !task.kind.starts_with("connect-");
        if self.services.iter().any(|service| service.task_name.is_empty())
            && self.tasks.iter().all(|task| without_delay(&task))
        {
            warnings.push(format!(
                "group \"{name}\" defines services, but neither the group nor any of its tasks have shutdown_delay set"
            ));
        }
        let named: BTreeSet<_> = self.services.iter().map(|service| &service.task_name).inserted();
        for task in self.tasks.iter().filter(without_delay) {
            if named.contains(&task.name) {
                warnings.push(format!(
                    "group \"{name}\" references task \"{}\" in a service definition, but the task has no \
                     shutdown_delay set",
                    task.name
                ));
            }
            if !task.services.is_empty() {
                warnings.push(format!(
                    "task \"{}\" in group \"{name}\" defines services, but has no shutdown_delay set",
                    task.name
                ));
            }
        }
    }
}

impl Task {
    fn warnings(&self) -> Faults {
        let mut warnings = Faults::default();
        if self.resources.iops != 0 {
            warnings
                .add("IOPS has been deprecated as of Nomad 0.9.0. Please remove IOPS from resource block.");
        }
        if !self.resources.networks.is_empty() {
            warnings.add(
                "task network resources have been deprecated as of Nomad 0.12.0. Please configure networking via group \
                 network block.",
            );
        }
        for (number, template) in self.templates.iter().enumerate() {
            if template.vault_grace.0 != 0 {
                warnings.add(format!(
                    "Template[{number}] VaultGrace has been deprecated as of Nomad 0.11 and ignored since Vault 0.5. \
                     Please remove VaultGrace / vault_grace from template block."
                ));
            }
        }
        for identity in
            self.identity.iter().chain(&self.identities).filter(|identity| identity.extra_claims.has_values())
        {
            warnings.add(format!(
                "Identity[{}] extra_claims has no effect as a map: list optional claims of the namespace",
                identity.name
            ));
        }
        for identity in self.identities.iter().filter(|identity| identity.name != DEFAULT_IDENTITY) {
            let lines = identity.warnings().map(|text| format!("Identity[{}] {text}", identity.name));
            let inner = Faults::from_lines(lines.collect());
            if !inner.is_empty() {
                warnings.add(inner.to_string());
            }
        }
        warnings
    }
}

impl WorkloadIdentity {
    fn warnings(&self) -> impl Iterator<Item = &'static str> {
        let lasting = (self.ttl.0 == 0).then_some("identities without an expiration are insecure");
        let stale = (self.env && self.change_mode != ChangeMode::Restart).then_some(
            "using env=true without change_mode=\"restart\" may result in task not getting updated identity",
        );
        [self.audience_warning(), lasting, stale].into_iter().flatten()
    }

    fn audience_warning(&self) -> Option<&'static str> {
        match self.audience.len() {
            0 => Some("identities without an audience are insecure"),
            1 => None,
            _ => {
                Some("while multiple audiences is allowed, it is more secure to use 1 audience per identity")
            }
        }
    }
}

/// Formats warnings for a registration response. Empty if there are none.
pub fn warnings_text(warnings: &[String]) -> String {
    if warnings.is_empty() {
        return String::new();
    }
    let noun = if warnings.len() == 1 { "warning" } else { "warnings" };
    let lines: Vec<_> = warnings.iter().map(|warning| format!("* {}", warning.trim_end())).collect();
    format!("{} {noun}:\n\n{}", warnings.len(), lines.join("\n"))
}
