//! Sends a node's agent the variables, services and nodes that its templates depend on, and again whenever they change.
//!
//! Each session has its own subscriptions and wakes on table changes. A digest of the last result is kept, so an
//! unrelated change costs a comparison but no message.

mod instances;
mod mesh;
mod nodes;
mod routes;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use acl::{Capability, Rights};
use model::variable::Variable;
use model::{Allocation, ErrorCode, Node, NodeId, ServiceRegistration};
use parking_lot::Mutex;
use prost::Message;
use proto::QUESTIONS_MAX;
use proto::v1::data_question::About;
use proto::v1::server_message::Body as ToAgent;
use proto::v1::{Ask, DataQuestion, Instance, Told, VariableFound};
use state::{State, Table};
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;

use super::agent::send;
use app::App;
use app::nodes::sessions::AgentQueue;

/// Only routes and unattended instances depend on the last two, and DNS names on jobs, so other sessions do not wake for them.
const TABLES: [Table; 7] =
    [Table::Mesh, Table::Nodes, Table::Acl, Table::Variables, Table::Services, Table::Jobs, Table::Allocs];
/// Maximum size of one result, in bytes.
const RESULT_BYTES_MAX: usize = 8 << 20;
/// Changes within this window are sent together.
const BATCH_WINDOW: Duration = Duration::from_millis(20);
/// Delay before retrying a failed query, for example when a root key has not arrived yet.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Maximum wait for a change before the results are checked anyway.
const WAIT_MAX: Duration = Duration::from_secs(300);

const UNKNOWN_QUERY: &str = "this server does not support this kind of template query";
const DENIED: &str = "Permission denied: attach a policy to the job that lets it read this variable";

/// The subscriptions of one session.
#[derive(Default)]
pub(super) struct Subscriptions {
    subscribed: Mutex<BTreeMap<u64, Subscription>>,
    more: Notify,
}

struct Subscription {
    question: DataQuestion,
    /// Digest of the last result sent; `None` before the first.
    sent_digest: Option<u64>,
}

impl Subscriptions {
    /// Adds new subscriptions and removes cancelled ones.
    pub(super) fn take(&self, ask: Ask) -> Result<(), Status> {
        let mut subscribed = self.subscribed.lock();
        for number in ask.enough {
            subscribed.remove(&number);
        }
        for question in ask.questions {
            subscribed.insert(question.number, Subscription { question, sent_digest: None });
        }
        if subscribed.len() > QUESTIONS_MAX {
            return Err(Status::resource_exhausted(format!("more than {QUESTIONS_MAX} template queries")));
        }
        drop(subscribed);
        self.more.notify_one();
        Ok(())
    }

    /// Sends results until the session ends.
    pub(super) async fn answer(
        &self,
        app: &Arc<App>,
        node: NodeId,
        to_agent: &AgentQueue,
    ) -> Result<(), Status> {
        self.more.notified().await;
        // Boxed, because most sessions never ask.
        Box::pin(self.keep_answering(app, node, to_agent)).await
    }

    async fn keep_answering(
        &self,
        app: &Arc<App>,
        node: NodeId,
        to_agent: &AgentQueue,
    ) -> Result<(), Status> {
        // The agent may have received an allocation from a server that is ahead of this one.
        let mut behind = true;
        let mut _calling_back = None;
        loop {
            if self.subscribed.lock().is_empty() {
                self.more.notified().await;
                continue;
            }
            if std::mem::take(&mut behind) {
                app.raft.read_barrier().await.map_err(|error| Status::unavailable(error.to_string()))?;
            }
            app.backups().until_services_are_current().await;
            let state = app.state();
            let rights = |question: &DataQuestion| rights_of(app, &state, node, question);
            // This server may not have the allocation yet, and its arrival wakes no session.
            let mut failed =
                self.subscribed.lock().values().any(|one| lacks_asker(&state, node, &one.question));
            failed |= self.subscribed.lock().values().any(|one| {
                matches!(one.question.about, Some(About::ShortNames(_)))
                    && app.short_names.of(&state, &one.question.namespace).is_behind(&state)
            });
            for (question, digest) in self.due(app, &state, node, rights) {
                // This takes seconds, for which the templates must not wait. A session has one at a time.
                if let Some(About::CallBack(ports)) = question.about {
                    self.settle(question.number, Some(digest));
                    let answering =
                        call_back(Arc::clone(app), node, (question.number, ports), to_agent.clone());
                    _calling_back = Some(AbortOnDropHandle::new(runtime::task::spawn(answering)));
                    continue;
                }
                let result = run_query(app, &state, node, &rights(&question), &question).await;
                let result = Told { number: question.number, ..result };
                let is_denied = result.failure() == Some(ErrorCode::PermissionDenied);
                let settled = is_denied || result.failure().is_none();
                failed |= !settled;
                self.settle(question.number, settled.then_some(digest));
                // The refusal advises a policy, which would not help such a task.
                if !(is_denied && lacks_asker(&state, node, &question)) {
                    send(to_agent, ToAgent::Told(result)).await?;
                }
            }
            let until = Instant::now() + if failed { RETRY_DELAY } else { WAIT_MAX };
            tokio::select! {
                () = self.more.notified() => {}
                () = app.tables.changed(self.tables(&state, node), state.index(), until) => tokio::time::sleep(BATCH_WINDOW).await,
            }
        }
    }

    fn settle(&self, number: u64, sent_digest: Option<u64>) {
        if let Some(subscribed) = self.subscribed.lock().get_mut(&number) {
            subscribed.sent_digest = sent_digest;
        }
    }

    fn tables(&self, state: &State, node: NodeId) -> &'static [Table] {
        let follows_allocations = |one: &Subscription| match &one.question.about {
            Some(About::Ingress(_) | About::Routes(_)) => true,
            Some(About::Mesh(path)) => mesh::follows_allocations(state, node, path),
            _ => false,
        };
        if self.subscribed.lock().values().any(follows_allocations) {
            &TABLES
        } else if self
            .subscribed
            .lock()
            .values()
            .any(|one| matches!(one.question.about, Some(About::DnsService(_))))
        {
            &TABLES[..TABLES.len() - 1]
        } else {
            &TABLES[..TABLES.len() - 2]
        }
    }

    /// The queries whose result differs from the one last sent.
    fn due(
        &self,
        app: &App,
        state: &State,
        node: NodeId,
        rights: impl Fn(&DataQuestion) -> Rights,
    ) -> Vec<(DataQuestion, u64)> {
        let subscribed = self.subscribed.lock();
        let digests = subscribed.values().map(|subscribed| {
            (subscribed, digest(app, state, node, &rights(&subscribed.question), &subscribed.question))
        });
        let due = digests.filter(|(subscribed, digest)| subscribed.sent_digest != Some(*digest));
        due.map(|(subscribed, digest)| (subscribed.question.clone(), digest)).collect()
    }
}

async fn call_back(
    app: Arc<App>,
    node: NodeId,
    (number, ports): (u64, String),
    to_agent: AgentQueue,
) -> Result<(), Status> {
    let json = serde_json::json!(app.nodes().call_back(node, &ports).await).to_string();
    send(&to_agent, ToAgent::Told(Told { number, json, ..Told::default() })).await
}

/// The session's node. One that was purged meanwhile counts as a machine without an address.
fn own(state: &State, node: NodeId) -> Arc<Node> {
    state.node(node).cloned().unwrap_or_default()
}

/// The allocation that a query names, if it runs on the session's node.
fn asker<'a>(state: &'a State, node: NodeId, question: &DataQuestion) -> Option<&'a Arc<Allocation>> {
    state
        .alloc(question.alloc_id.parse().ok()?)
        .filter(|alloc| alloc.node_id == node && !alloc.client_status.terminal())
}

/// True if a query names an allocation that has ended, or that this server does not know on the node.
fn lacks_asker(state: &State, node: NodeId, question: &DataQuestion) -> bool {
    !question.alloc_id.is_empty() && asker(state, node, question).is_none()
}

/// A template reads the variables that its task's identity may read. Every task may read services.
fn rights_of(app: &App, state: &State, node: NodeId, question: &DataQuestion) -> Rights {
    if !app.acls_enabled() {
        return Rights::MANAGEMENT;
    }
    let has_task = |alloc: &&Arc<Allocation>| {
        alloc.group().is_some_and(|group| group.tasks.iter().any(|task| task.name == question.task))
    };
    asker(state, node, question)
        .filter(has_task)
        .map(|alloc| app.access().rights_of_task(state, alloc, &question.task))
        .unwrap_or_default()
}

fn is_listed(rights: &Rights, variable: &Variable) -> bool {
    rights.variable(&variable.namespace, &variable.path, Capability::List)
}

/// A hash that changes whenever the query's result does.
fn digest(app: &App, state: &State, node: NodeId, rights: &Rights, question: &DataQuestion) -> u64 {
    let mut hasher = DefaultHasher::new();
    (*rights == Rights::default(), lacks_asker(state, node, question)).hash(&mut hasher);
    let namespace = &question.namespace;
    match &question.about {
        Some(About::Variable(path)) if !rights.variable(namespace, path, Capability::Read) => {}
        Some(About::Variable(path)) => {
            state
                .variable(namespace, path)
                .map(|found| (found.create_index, found.modify_index))
                .hash(&mut hasher);
        }
        Some(About::Variables(prefix)) => {
            for found in state
                .variables_with_prefix(Some(namespace), prefix)
                .into_iter()
                .filter(|found| is_listed(rights, found))
            {
                (&found.path, found.modify_index).hash(&mut hasher);
            }
        }
        Some(about @ (About::Service(_) | About::DnsService(_))) => {
            for found in instances::registrations(state, &own(state, node), namespace, about) {
                (&found.service.id, found.service.changed_index(), found.health()).hash(&mut hasher);
            }
            instances::implied_namespace(state, about).hash(&mut hasher);
        }
        Some(About::Services(_)) => {
            for found in of_namespace(state, namespace) {
                (&found.service_name, &found.tags).hash(&mut hasher);
            }
        }
        Some(about @ (About::Datacenters(_) | About::Nodes(_) | About::Node(_))) => {
            nodes::digest(state, rights, node, about, &mut hasher);
        }
        Some(About::Mesh(path)) => {
            let alloc = asker(state, node, question).map(|alloc| &**alloc);
            mesh::Question { app, state, rights, alloc, node, path }.digest(&mut hasher);
        }
        Some(About::Routes(list)) => routes::digest(state, &own(state, node), rights, list, &mut hasher),
        Some(About::Ingress(part)) => {
            app.ingress()
                .digest(state, asker(state, node, question).map(|alloc| &**alloc), rights, part)
                .hash(&mut hasher);
        }
        Some(About::ShortNames(_)) => app.short_names.of(state, namespace).digest.hash(&mut hasher),
        Some(About::MachineAddresses(_)) => app.machine_addresses.of(app, state).digest.hash(&mut hasher),
        // These are answered once; the agent asks again when it needs to.
        Some(About::DnsNode(_) | About::DnsAddress(_) | About::DnsDatacenter(_) | About::CallBack(_))
        | None => {}
    }
    hasher.finish()
}

fn of_namespace<'s>(
    state: &'s State,
    namespace: &'s str,
) -> impl Iterator<Item = &'s Arc<ServiceRegistration>> {
    state.services().filter(move |found| found.namespace == namespace)
}

async fn run_query(
    app: &Arc<App>,
    state: &State,
    node: NodeId,
    rights: &Rights,
    question: &DataQuestion,
) -> Told {
    let mut result = Told::default();
    let namespace = &question.namespace;
    match &question.about {
        Some(About::Variable(path)) if !rights.variable(namespace, path, Capability::Read) => {
            let missing = acl::Right::Variable(namespace, path, Capability::Read).to_string();
            tracing::info!(alloc = question.alloc_id, missing, "permission denied to a template");
            result = denied(DENIED);
        }
        Some(About::Variable(path)) => {
            if let Some(found) = state.variable(namespace, path) {
                app.keys().fetch_missing_keys().await;
                match app.variables().open(found) {
                    Ok(items) => {
                        let items = items.into_iter().collect();
                        result.variables.push(VariableFound { items, ..variable(found) });
                    }
                    Err(error) => result = failed(format!("{error:?}")),
                }
            }
        }
        // An empty list would be rendered, although the task may well have variables.
        Some(About::Variables(_)) if *rights == Rights::default() => result = denied(DENIED),
        Some(About::Variables(prefix)) => {
            let found = state.variables_with_prefix(Some(namespace), prefix);
            result.variables = found
                .into_iter()
                .filter(|found| is_listed(rights, found))
                .map(|found| variable(found))
                .collect();
        }
        Some(About::Services(_)) => result.instances = names(state, namespace),
        Some(about @ (About::Datacenters(_) | About::Nodes(_) | About::Node(_))) => {
            result = nodes::answer(state, rights, node, about);
        }
        Some(About::Mesh(path)) => {
            let alloc = asker(state, node, question).map(|alloc| &**alloc);
            match Box::pin(mesh::Question { app, state, rights, alloc, node, path }.answer()).await {
                Ok(json) => result.json = json,
                Err(failure) => result = failure,
            }
        }
        Some(About::Routes(list)) => result = routes::answer(state, &own(state, node), rights, list),
        Some(About::Ingress(part)) => {
            app.keys().fetch_missing_keys().await;
            match app.ingress().answer(
                state,
                asker(state, node, question).map(|alloc| &**alloc),
                rights,
                part,
            ) {
                Ok(json) => result.json = json.to_string(),
                Err(error) => result = failed(error.to_string()),
            }
        }
        Some(About::ShortNames(_)) => {
            result.instances = instances::short_names(app, state, &own(state, node), namespace)
        }
        Some(About::MachineAddresses(_)) => {
            let listing = app.machine_addresses.of(app, state);
            let addresses = listing.addresses.iter().map(ToString::to_string);
            result.instances = addresses.map(|address| Instance { address, ..Instance::default() }).collect();
        }
        Some(about) => {
            result.instances = instances::answer(state, &own(state, node), namespace, about);
            instances::implied_namespace(state, about).clone_into(&mut result.implied_namespace);
        }
        None => result = Told::failed(ErrorCode::UnknownQuery, UNKNOWN_QUERY),
    }
    if result.encoded_len() > RESULT_BYTES_MAX {
        return failed(format!("the answer is longer than {} MiB", RESULT_BYTES_MAX >> 20));
    }
    result
}

fn denied(advice: &str) -> Told {
    Told::failed(ErrorCode::PermissionDenied, advice)
}

/// The server runs such a query again.
fn failed(why: impl Into<String>) -> Told {
    Told::failed(ErrorCode::Other, why)
}

fn variable(found: &Variable) -> VariableFound {
    VariableFound {
        path: found.path.clone(),
        create_index: found.create_index,
        modify_index: found.modify_index,
        create_time: found.create_time_ns,
        modify_time: found.modify_time_ns,
        items: Default::default(),
    }
}

/// Each service once, with the tags of all its instances.
fn names(state: &State, namespace: &str) -> Vec<Instance> {
    let (mut services, mut seen) = (BTreeMap::<&str, Vec<String>>::new(), BTreeSet::new());
    for found in of_namespace(state, namespace) {
        let new = found.tags.iter().filter(|tag| seen.insert((&found.service_name, *tag)));
        services.entry(&found.service_name).or_default().extend(new.cloned());
    }
    let named =
        |(name, tags): (&str, Vec<String>)| Instance { name: name.to_owned(), tags, ..Instance::default() };
    services.into_iter().map(named).collect()
}
