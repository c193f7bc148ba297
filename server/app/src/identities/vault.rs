//! The identity with which a task signs in to Vault.

use model::job::{Task, VAULT_IDENTITY, WorkloadIdentity};
use model::wire::Ns;
use model::{Allocation, Job};
use serde_json::{Map, Value, json};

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
        let missing = task.vault.is_some() && !task.identities.iter().any(|own| own.name == VAULT_IDENTITY);
        missing.then(|| WorkloadIdentity {
            name: VAULT_IDENTITY.to_owned(),
            audience: configured.aud.clone().into(),
            ttl: Ns(configured.ttl.as_nanos().try_into().unwrap_or(i64::MAX)),
            env: configured.env,
            file: configured.file,
            ..WorkloadIdentity::default()
        })
    }

    /// The claims that only this identity has.
    pub(super) fn vault_claims(self, alloc: &Allocation, task: &Task) -> Map<String, Value> {
        let (job, block) = (&alloc.job, task.vault.clone().unwrap_or_default());
        let (node, namespace) = (
            self.app.state().node(alloc.node_id).cloned().unwrap_or_default(),
            block.namespace.unwrap_or_default(),
        );
        let known = [
            ("job.region", &job.region),
            ("job.namespace", &job.namespace),
            ("job.id", if job.parent_id.is_empty() { &job.id } else { &job.parent_id }),
            ("job.node_pool", &job.node_pool),
            ("group.name", &alloc.task_group),
            ("alloc.id", &alloc.id.text()),
            ("task.name", &task.name),
            ("node.id", &node.id.text()),
            ("node.datacenter", &node.datacenter),
            ("node.pool", &node.node_pool),
            ("node.class", &node.node_class),
            ("vault.cluster", &block.cluster),
            ("vault.namespace", &namespace),
            ("vault.role", &block.role),
        ];
        let configured = self.app.options.vault.default_identity.extra_claims.iter();
        let extra: Value = configured.map(|(name, text)| (name, interpolate(text, &known))).collect();
        let claims = [
            ("vault_role", json!(block.role)),
            ("vault_namespace", json!(namespace)),
            ("extra_claims", extra),
        ];
        let set = claims.into_iter().filter(|(_, value)| *value != "" && *value != json!({}));
        set.map(|(name, value)| (name.to_owned(), value)).collect()
    }
}

/// Replaces `${name}` in one pass, so that a job's own names are never expanded.
fn interpolate(text: &str, known: &[(&str, &String)]) -> String {
    let expand = |part: &str| {
        let (before, name) = part.strip_suffix('}')?.rsplit_once("${")?;
        known.iter().find(|(own, _)| *own == name).map(|(_, value)| format!("{before}{value}"))
    };
    text.split_inclusive('}').map(|part| expand(part).unwrap_or_else(|| part.to_owned())).collect()
}
