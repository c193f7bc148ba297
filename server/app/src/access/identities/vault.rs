//! The identity with which a task signs in to Vault.

use model::Job;
use model::job::{Task, VAULT_IDENTITY, WorkloadIdentity};
use model::wire::Ns;
use serde_json::Value;

use crate::Identities;

impl Identities<'_> {
    /// Gives the configured identity to each task that uses Vault and declares none.
    pub(crate) fn add_vault_identities(self, job: &mut Job) {
        for task in job.task_groups.iter_mut().flat_map(|group| &mut group.tasks) {
            let identity = self.missing_vault_identity(task).filter(|_| self.app.options.vault.enabled);
            task.identities.0.extend(identity);
        }
    }

    /// The configured identity, if the task lacks one: its job may be older than the `vault` block of the servers.
    pub(super) fn missing_vault_identity(self, task: &Task) -> Option<WorkloadIdentity> {
        let configured = &self.app.options.vault.default_identity;
        let missing =
            task.vault.is_some() && !task.identities.iter().any(|identity| identity.name == VAULT_IDENTITY);
        missing.then(|| WorkloadIdentity {
            name: VAULT_IDENTITY.to_owned(),
            audience: configured.aud.clone().into(),
            ttl: Ns(configured.ttl.as_nanos().try_into().unwrap_or(i64::MAX)),
            env: configured.env,
            file: configured.file,
            ..WorkloadIdentity::default()
        })
    }
}

/// The claims that only this identity has.
pub(super) fn claims(task: &Task) -> impl Iterator<Item = (String, Value)> {
    let block = task.vault.clone().unwrap_or_default();
    let all = [("vault_role", block.role), ("vault_namespace", block.namespace.unwrap_or_default())];
    all.into_iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(name, value)| (name.to_owned(), value.into()))
}
