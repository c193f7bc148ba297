//! The claims that operators add to workload identities. They stand under `extra_claims`, so none replaces another claim.

use model::Allocation;
use model::job::{Task, VAULT_IDENTITY, WorkloadIdentity};
use serde_json::Value;

use crate::Identities;

impl Identities<'_> {
    /// `None` if there are none. Of equal names, the servers' configuration wins, and then a required claim.
    pub(super) fn extra_claims(
        self,
        alloc: &Allocation,
        task: &Task,
        identity: &WorkloadIdentity,
    ) -> Option<Value> {
        let own = self.app.state().namespace(&alloc.namespace).cloned().unwrap_or_default();
        let asked = identity.extra_claims.names();
        let optional = own.optional_extra_claims.iter().filter(|(name, _)| asked.contains(name));
        let configured = self.app.options.vault.default_identity.extra_claims.iter();
        let configured = configured.filter(|_| identity.name == VAULT_IDENTITY);
        let mut all = optional.chain(&own.required_extra_claims).chain(configured).peekable();
        all.peek()?;
        let (job, block) = (&alloc.job, task.vault.clone().unwrap_or_default());
        let (node, namespace) = (
            self.app.state().node(alloc.node_id).cloned().unwrap_or_default(),
            block.namespace.unwrap_or_default(),
        );
        let known = [
            ("job.region", &job.region),
            ("job.namespace", &job.namespace),
            ("job.id", &job.registered_id().to_owned()),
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
        Some(all.map(|(name, text)| (name, interpolate(text, &known))).collect())
    }
}

/// Replaces `${name}` in one pass, so that a job's own names are never expanded.
fn interpolate(text: &str, known: &[(&str, &String)]) -> String {
    let expand = |part: &str| {
        let (before, name) = part.strip_suffix('}')?.rsplit_once("${")?;
        known.iter().find(|(key, _)| *key == name).map(|(_, value)| format!("{before}{value}"))
    };
    text.split_inclusive('}').map(|part| expand(part).unwrap_or_else(|| part.to_owned())).collect()
}
