//! Lists what needs attention. The API, the metrics and the webhook all read these lists.

mod acknowledge;
mod backups;
mod damaged_files;
mod ingress;
mod notes;
mod servers;
mod tokens;

use std::collections::{BTreeMap, BTreeSet};

use acl::{Capability, Rights, Scope};
use api::attention::{Attention, AttentionList};
use controllers::attention::notifications::SubjectKey;
pub use controllers::clock_skew::ClockSkew;
use model::Job;
use model::condition::{ConditionKind, Conditions, Fault, SubjectType};
use model::csi::VolumeKey;
use scheduler::explain::{Health, deployment_wait, job_condition, node_condition, reported_faults};
use sorting::{Inserted, SliceOrder};
use state::{JobSummary, State};

pub(crate) use self::notes::Notes;
pub(crate) use self::tokens::RefusedTokens;
use crate::Attentions;
use crate::requests::caller::require;
use crate::requests::error::ApiError;

/// The most jobs, hosts, nodes or volumes that are listed.
const LISTED_MAX: usize = 1_000;

/// A subject with its conditions, or with one warning.
pub(crate) struct Item {
    pub(crate) subject: SubjectType,
    pub(crate) namespace: String,
    pub(crate) id: String,
    pub(crate) conditions: Conditions,
}

impl Item {
    fn new(subject: SubjectType, id: String, conditions: impl Into<Conditions>) -> Item {
        Item { subject, namespace: String::new(), id, conditions: conditions.into() }
    }
}

#[derive(Default)]
pub(crate) struct Listing {
    pub(crate) items: Vec<Item>,
    /// The subjects beyond the limit, with their namespaces and ids.
    pub(crate) omitted: Vec<SubjectKey>,
}

impl Listing {
    /// Only the listed ones are put into words.
    fn add<T>(
        &mut self,
        mut found: impl Iterator<Item = T>,
        key: impl Fn(&T) -> SubjectKey,
        conditions: impl Fn(T) -> Conditions,
    ) {
        for one in found.by_ref().take(LISTED_MAX) {
            let (subject, namespace, id) = key(&one);
            self.items.push(Item { subject, namespace, id, conditions: conditions(one) });
        }
        self.omitted.extend(found.map(|one| key(&one)));
    }
}

/// The namespace counts only for jobs, hosts and volumes.
fn may_read(rights: &Rights, subject: SubjectType, namespace: &str) -> bool {
    match subject {
        SubjectType::Job | SubjectType::Host => rights.namespace(namespace, &[Capability::ReadJob]),
        SubjectType::Volume => rights.namespace(namespace, &[Capability::CsiReadVolume]),
        SubjectType::Node | SubjectType::Machine => rights.cluster(Scope::Node, Capability::Read),
        SubjectType::Server | SubjectType::Backup | SubjectType::Replication | SubjectType::Token => {
            rights.cluster(Scope::Operator, Capability::Read)
        }
    }
}

impl Attentions<'_> {
    /// What needs attention and may be read with these rights. `namespace` may be `*`, and limits jobs and volumes.
    ///
    /// # Errors
    /// Fails for an unknown namespace, and if the caller may read nothing. An empty list would say that all is well.
    pub fn for_reader(self, rights: &Rights, namespace: &str) -> Result<AttentionList, ApiError> {
        let state = self.app.state();
        let is_asked = |name: &str| namespace == "*" || namespace == name;
        let asked = || state.namespaces("").map(|one| one.name.as_str()).filter(|name| is_asked(name));
        let reads =
            |subject, name: &str| (name.is_empty() || is_asked(name)) && may_read(rights, subject, name);
        if namespace == "*" {
            let reads_a_job = asked().any(|name| reads(SubjectType::Job, name));
            require(
                reads_a_job || reads(SubjectType::Server, "") || reads(SubjectType::Node, ""),
                "read-job, node:read or operator:read",
            )?;
        } else {
            require(reads(SubjectType::Job, namespace), acl::Right::In(namespace, &[Capability::ReadJob]))?;
            asked()
                .next()
                .ok_or_else(|| ApiError::BadRequest(format!("namespace {namespace:?} does not exist")))?;
        }
        let Listing { items, omitted } = self.list_attention(&state, &reads);
        let mut list = AttentionList { omitted: omitted.len() as u64, ..AttentionList::default() };
        for subject in [SubjectType::Server, SubjectType::Node, SubjectType::Volume, SubjectType::Job] {
            if !asked().all(|name| reads(subject, name)) {
                list.unchecked.push(format!("{}s", subject.as_str()));
            }
        }
        for Item { subject, namespace, id, conditions } in items {
            let mut shown = Attention::new(subject, &namespace, &id, &conditions);
            // Only a management token may read other tokens.
            if subject == SubjectType::Token && !rights.is_management() {
                shown.id.clear();
                shown.reason = format!("{} A management token sees which.", conditions.kind.policy().meaning);
            }
            if conditions.kind.is_warning() { list.warnings.push(shown) } else { list.items.push(shown) }
        }
        Ok(list)
    }

    /// `reads` gets a type of subject, and its namespace if it has one.
    pub(crate) fn list_attention(self, state: &State, reads: &dyn Fn(SubjectType, &str) -> bool) -> Listing {
        let mut list = Listing { items: self.cluster_items(), omitted: Vec::new() };
        list.items.retain(|item| reads(item.subject, &item.namespace));
        if reads(SubjectType::Node, "") {
            let nodes = state.nodes().filter_map(|node| Some((node.id, node_condition(state, node)?)));
            let key = |id: model::NodeId| (SubjectType::Node, String::new(), id.text());
            list.add(nodes, |(id, _)| key(*id), |(_, conditions)| conditions);
            list.add(node_warnings(state), |(node, _)| key(node.id), |(_, fault)| fault.into());
        }
        let volumes =
            waiting_volumes(state).into_iter().filter(|key| reads(SubjectType::Volume, &key.namespace));
        list.add(
            volumes,
            |key| (SubjectType::Volume, key.namespace.clone(), key.id.clone()),
            |key| {
                let reason = state.waits_of(key).next().map(|(.., wait)| wait).unwrap_or_default();
                Fault { kind: ConditionKind::VolumeWaits, reason }.into()
            },
        );
        let kind_of = |job: &Job, summary: &JobSummary| match Health::of(state, job, summary) {
            Health::Needs(kind) => Some(kind),
            _ => None,
        };
        let jobs = self.jobs_needing_attention(state, kind_of).into_iter();
        list.add(
            jobs.filter(|(job, _)| reads(SubjectType::Job, &job.namespace)),
            |(job, _)| (SubjectType::Job, job.namespace.clone(), job.id.clone()),
            |(job, kind)| {
                let blocked =
                    || Fault { kind, reason: deployment_wait(state, job).unwrap_or_default() }.into();
                job_condition(state, job).unwrap_or_else(blocked)
            },
        );
        let hosts = self.app.ingress().host_conditions(state);
        let hosts = hosts.iter().filter(|((namespace, _), _)| reads(SubjectType::Host, namespace));
        list.add(
            in_turns(hosts.collect(), |((namespace, _), _)| namespace.as_str()).into_iter(),
            |((namespace, host), _)| (SubjectType::Host, namespace.clone(), host.clone()),
            |(_, conditions)| conditions.clone(),
        );
        list
    }

    /// The namespaces take turns, so that one team's backlog hides no other's job. In each, batch work comes last.
    /// `kind_of` gives a job's worst condition in this region.
    pub(crate) fn jobs_needing_attention(
        self,
        state: &State,
        kind_of: impl Fn(&Job, &JobSummary) -> Option<ConditionKind>,
    ) -> Vec<(&Job, ConditionKind)> {
        let failed_elsewhere = self.app.leader.failed_elsewhere.lock().clone();
        let mut jobs = Vec::new();
        for (key, job, summary) in state.jobs() {
            let is_blocked = || {
                state
                    .latest_deployment(key)
                    .is_some_and(|deployment| failed_elsewhere.contains(&deployment.id))
                    && Health::of(state, job, summary) == Health::Deploying
            };
            let kind = kind_of(job, summary).or_else(|| is_blocked().then_some(ConditionKind::Blocked));
            jobs.extend(kind.map(|kind| (&**job, kind)));
        }
        jobs.order_by_key(|(job, _)| {
            (!job.parent_id.is_empty(), job.kind.runs_to_completion() && !job.launches_children())
        });
        in_turns(jobs, |(job, _)| job.namespace.as_str())
    }

    /// The items of all subjects but jobs, hosts, nodes and volumes, and those about the ingress as a whole.
    pub(crate) fn cluster_items(self) -> Vec<Item> {
        let mut items = self.server_items();
        let faults = self.backup_faults().into_iter().chain(self.replication_faults());
        items.extend(faults.map(|fault| Item::new(fault.kind.policy().subjects[0], String::new(), fault)));
        items.extend(self.noted());
        items.extend(ingress::items(self.app, &self.app.state()));
        items
    }

    fn replication_faults(self) -> Vec<Fault> {
        let replication = self.app.leader.replication.lock().clone();
        let mut faults = Vec::new();
        if !replication.error.is_empty() {
            let reason = format!("Nothing is copied from the authoritative region: {}.", replication.error);
            faults.push(Fault { kind: ConditionKind::ReplicationFailed, reason });
        }
        if !replication.losing.is_empty() {
            let reason = format!(
                "At {}, copying deletes or replaces {} of this region's objects.",
                replication.losing_at,
                replication.losing.len()
            );
            faults.push(Fault { kind: ConditionKind::ReplicationWaits, reason });
        }
        faults
    }
}

pub(crate) fn node_warnings(state: &State) -> impl Iterator<Item = (&model::Node, Fault)> {
    let reporting = state.nodes().filter(|node| !node.is_unreachable());
    let faults =
        reporting.flat_map(|node| reported_faults(node).into_iter().map(move |fault| (&**node, fault)));
    faults.filter(|(_, fault)| fault.kind.is_warning())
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
