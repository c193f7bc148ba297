//! Workload identities: tokens that name a task or a service and its job, signed with the cluster's active root key.

mod consul;
mod extra_claims;
mod vault;

use std::sync::Arc;

use model::job::{Task, VAULT_IDENTITY, WorkloadIdentity};
use model::{AllocId, Allocation, NodeId};
use proto::v1::{Sign, Signed, SignedIdentity};
use serde_json::{Map, Value, json};

use crate::Identities;

/// The most bytes of one task's signed identities, which travel in one message. A usual one has about 1 KiB.
const SIGNED_BYTES_MAX: usize = 128 << 10;

/// Whom an identity names.
#[derive(Clone, Copy)]
enum Subject<'a> {
    Task,
    Service(&'a str),
}

impl Identities<'_> {
    /// Signs every identity of a task on `node`, that of a service, or the node's own. A failure is in the reply.
    pub async fn sign_identities(self, node: NodeId, asked: &Sign) -> Signed {
        let mut signed = Signed { number: asked.number, ..Signed::default() };
        match self.try_sign(node, asked).await {
            Ok(identities) => signed.identities = identities,
            Err(error) => signed.error = error,
        }
        signed
    }

    async fn try_sign(self, node: NodeId, asked: &Sign) -> Result<Vec<SignedIdentity>, String> {
        // The agent may have received the allocation from a server that is ahead of this one.
        self.app.raft.read_barrier().await.map_err(|error| error.to_string())?;
        if asked.alloc_id.is_empty() {
            return Ok(vec![self.node_identity(node).await?]);
        }
        let id: AllocId = asked.alloc_id.parse().map_err(|_| "invalid allocation id".to_owned())?;
        let state = self.app.state();
        let alloc = state.alloc(id).filter(|alloc| alloc.node_id == node);
        let alloc = alloc.ok_or("the node has no such allocation")?;
        let group = alloc.group().ok_or("the allocation has no group")?;
        let (is_of_group, no_task) = (asked.task.is_empty() && !asked.service.is_empty(), Task::default());
        let task = group.tasks.iter().find(|task| task.name == asked.task);
        let task = task.or(is_of_group.then_some(&no_task)).ok_or("the allocation has no such task")?;
        let key = self.app.keys().active_key().await.map_err(|error| format!("{error:?}"))?;
        let now = self.app.clock.now_ns() / 1_000_000_000;
        let sign = |subject: Subject<'_>, identity: &WorkloadIdentity| {
            let claims = self.claims(alloc, task, subject, identity, now);
            let expires = claims.get("exp").and_then(Value::as_i64).unwrap_or(0);
            let token = key.token(&Value::Object(claims)).ok_or("failed to sign token")?;
            Ok::<_, String>(SignedIdentity { name: identity.name.clone(), token, expires_at: expires })
        };
        if !asked.service.is_empty() {
            let services = if is_of_group { &group.services } else { &task.services };
            let (identity, name) = consul::of_service(services, asked)?;
            return Ok(vec![sign(Subject::Service(name), &identity)?]);
        }
        let (for_vault, mut signed, mut bytes) = (self.missing_vault_identity(task), Vec::new(), 0);
        for identity in task.identity.iter().chain(task.identities.iter()).chain(&for_vault) {
            let identity = sign(Subject::Task, identity)?;
            bytes += identity.token.len();
            if bytes > SIGNED_BYTES_MAX {
                return Err(format!(
                    "the task's identities have more than the limit of {} KiB",
                    SIGNED_BYTES_MAX >> 10
                ));
            }
            signed.push(identity);
            // A signature takes milliseconds.
            tokio::task::yield_now().await;
        }
        Ok(signed)
    }

    fn claims(
        self,
        alloc: &Arc<Allocation>,
        task: &Task,
        subject: Subject<'_>,
        identity: &WorkloadIdentity,
        now: i64,
    ) -> Map<String, Value> {
        let (job, region) = (&alloc.job, &self.app.options.raft.region);
        let audience = match identity.audience.as_slice() {
            [one] => json!(one),
            several => json!(several),
        };
        // Consul's binding rules tell a service from a task by which of the two claims it has.
        let (kind, name) = match subject {
            Subject::Task => ("nomad_task", task.name.as_str()),
            Subject::Service(name) => ("nomad_service", name),
        };
        let subject = [region.as_str(), &alloc.namespace, &job.id, &alloc.task_group, name, &identity.name];
        let mut claims = Map::new();
        let mut claim = |name: &str, value: Value| drop(claims.insert(name.to_owned(), value));
        claim("aud", audience);
        claim("iat", now.into());
        claim("nbf", now.into());
        claim("jti", self.app.mint.id().into());
        claim("sub", subject.join(":").into());
        claim("nomad_namespace", alloc.namespace.clone().into());
        claim("nomad_job_id", job.registered_id().into());
        claim("nomad_allocation_id", alloc.id.to_string().into());
        claim(kind, name.into());
        if identity.ttl.0 > 0 {
            claim("exp", (now + identity.ttl.0 / 1_000_000_000).into());
        }
        if !self.app.options.oidc_issuer.is_empty() {
            claim("iss", self.app.options.oidc_issuer.clone().into());
        }
        if let Some(extra) = self.extra_claims(alloc, task, identity) {
            claim("extra_claims", extra);
        }
        if identity.name == VAULT_IDENTITY {
            claims.extend(vault::claims(task));
        }
        claims
    }
}
