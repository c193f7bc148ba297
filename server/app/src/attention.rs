//! Lists what needs attention. The API and the metrics both read these lists.

mod servers;

use std::collections::{BTreeMap, BTreeSet};

use acl::{Capability, Rights, Scope};
use api::attention::{Attention, AttentionList};
pub use controllers::clock_skew::ClockSkew;
use model::Job;
use model::condition::{Condition, ConditionKind, Subject};
use model::csi::VolumeKey;
use scheduler::explain::{Health, deployment_wait, job_condition, node_condition};
use sorting::{Inserted, SliceOrder};
use state::State;

use crate::App;
use crate::access::require;
use crate::error::ApiError;

/// The most jobs, nodes or volumes that are listed.
const LISTED_MAX: usize = 1_000;

impl App {
    /// What needs attention and may be read with these rights. `namespace` may be `*`, and limits jobs and volumes.
    ///
    /// # Errors
    /// Fails for an unknown namespace, and if the caller may read nothing. An empty list would say that all is well.
    pub fn attention(&self, rights: &Rights, namespace: &str) -> Result<AttentionList, ApiError> {
        let state = self.state();
        let is_asked = |name: &str| namespace == "*" || namespace == name;
        let asked = || state.namespaces("").map(|one| one.name.as_str()).filter(|name| is_asked(name));
        let reads_jobs = |name: &str| is_asked(name) && rights.namespace(name, &[Capability::ReadJob]);
        let reads_volumes =
            |name: &str| is_asked(name) && rights.namespace(name, &[Capability::CsiReadVolume]);
        let reads_servers = rights.cluster(Scope::Operator, Capability::Read);
        let reads_nodes = rights.cluster(Scope::Node, Capability::Read);
        if namespace == "*" {
            require(
                reads_servers || reads_nodes || asked().any(reads_jobs),
                "read-job, node:read or operator:read",
            )?;
        } else {
            require(reads_jobs(namespace), acl::Right::In(namespace, &[Capability::ReadJob]))?;
            asked()
                .next()
                .ok_or_else(|| ApiError::BadRequest(format!("namespace {namespace:?} does not exist")))?;
        }
        let parts = [
            ("servers", reads_servers),
            ("nodes", reads_nodes),
            ("volumes", asked().all(reads_volumes)),
            ("jobs", asked().all(reads_jobs)),
        ];
        let unchecked =
            parts.iter().filter(|(_, reads)| !reads).map(|(name, _)| (*name).to_owned()).collect();
        let mut list = AttentionList { unchecked, ..AttentionList::default() };
        if reads_servers {
            list.items = self.attention_of_cluster();
        }
        if reads_nodes {
            let nodes = state.nodes().filter_map(|node| Some((node.id, node_condition(&state, node)?)));
            add(&mut list, nodes, |(id, condition)| Attention::of(&Subject::Node(id), &condition));
        }
        let volumes = waiting_volumes(&state).into_iter().filter(|key| reads_volumes(&key.namespace));
        add(&mut list, volumes, |key| {
            let reason = state.waits_of(key).next().map(|(.., wait)| wait).unwrap_or_default();
            Attention {
                id: key.id.clone(),
                namespace: key.namespace.clone(),
                ..item("volume", "waiting", reason)
            }
        });
        let jobs =
            self.jobs_needing_attention(&state).into_iter().filter(|(job, _)| reads_jobs(&job.namespace));
        add(&mut list, jobs, |(job, kind)| {
            let blocked = || Condition {
                kind,
                reason: deployment_wait(&state, job).unwrap_or_default(),
                ..Condition::default()
            };
            Attention::of(&Subject::Job(job.key()), &job_condition(&state, job).unwrap_or_else(blocked))
        });
        Ok(list)
    }

    /// The namespaces take turns, so that one team's backlog hides no other's job. In each, batch work comes last.
    pub(crate) fn jobs_needing_attention<'a>(&self, state: &'a State) -> Vec<(&'a Job, ConditionKind)> {
        let failed_elsewhere = self.leader.failed_elsewhere.lock().clone();
        let mut jobs = Vec::new();
        for (key, job, summary) in state.jobs() {
            let is_blocked = || {
                state
                    .latest_deployment(key)
                    .is_some_and(|deployment| failed_elsewhere.contains(&deployment.id))
            };
            match Health::of(state, job, summary) {
                Health::Deploying if is_blocked() => jobs.push((&**job, ConditionKind::Blocked)),
                Health::Needs(kind) => jobs.push((&**job, kind)),
                _ => {}
            }
        }
        jobs.order_by_key(|(job, _)| {
            (!job.parent_id.is_empty(), job.kind.runs_to_completion() && !job.launches_children())
        });
        in_turns(jobs, |(job, _)| job.namespace.as_str())
    }

    fn attention_of_cluster(&self) -> Vec<Attention> {
        let mut items: Vec<_> = self
            .server_conditions()
            .iter()
            .map(|(subject, condition)| Attention::of(subject, condition))
            .collect();
        let (backup, replication) = (self.backup_failure(), self.leader.replication.lock().clone());
        if !backup.is_empty() {
            items.push(item("backup", "failed", format!("The last scheduled backup failed: {backup}.")));
        }
        if !replication.error.is_empty() {
            items.push(item(
                "replication",
                "failed",
                format!("Nothing is copied from the authoritative region: {}.", replication.error),
            ));
        }
        if !replication.losing.is_empty() {
            let reason = format!(
                "At {}, copying deletes or replaces {} of this region's objects.",
                replication.losing_at,
                replication.losing.len()
            );
            items.push(item("replication", "waiting", reason));
        }
        items
    }
}

pub(crate) fn waiting_volumes(state: &State) -> Vec<&VolumeKey> {
    let used: BTreeSet<_> =
        state.claimed_volumes().chain(state.attachments().map(|(key, ..)| key)).inserted();
    let waiting = used.into_iter().filter(|key| state.waits_of(key).next().is_some());
    in_turns(waiting.collect(), |key| key.namespace.as_str())
}

/// The first item of each namespace, then the second of each, and so on.
pub(crate) fn in_turns<'a, T>(items: Vec<T>, namespace: impl Fn(&T) -> &'a str) -> Vec<T> {
    let mut counts = BTreeMap::new();
    let with_turn =
        |item| (*counts.entry(namespace(&item)).and_modify(|count| *count += 1).or_insert(0_usize), item);
    let mut items: Vec<_> = items.into_iter().map(with_turn).collect();
    items.order_by_key(|(turn, _)| *turn);
    items.into_iter().map(|(_, item)| item).collect()
}

fn add<T>(list: &mut AttentionList, mut items: impl Iterator<Item = T>, show: impl Fn(T) -> Attention) {
    list.items.extend(items.by_ref().take(LISTED_MAX).map(show));
    list.omitted += items.count() as u64;
}

fn item(subject: &str, kind: &str, reason: String) -> Attention {
    Attention { subject: subject.to_owned(), kind: kind.to_owned(), reason, ..Attention::default() }
}
