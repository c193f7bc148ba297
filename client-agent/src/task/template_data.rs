//! Caches the variables and services that this node's templates read from the servers.
//!
//! Tasks subscribe to queries. The session sends each distinct query once, and sends all of them again after it
//! reconnects. A result stays cached until its last subscriber is gone, even without a session.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::ErrorCode;
use model::mesh::Read;
use parking_lot::Mutex;
use prost::Message;
use proto::QUESTIONS_MAX;
use proto::v1::data_question::About;
use proto::v1::{Ask, DataQuestion, Told};
use sorting::Inserted;
use template::{Lookup, NodeQuery, Query};
use tokio::sync::{Notify, watch};

/// Maximum queries per message.
const QUESTIONS_AT_ONCE: usize = 1_000;
/// The most bytes of a query, so that a message of them fits. The path of a variable has at most 128.
const QUESTION_BYTES_MAX: usize = 4 << 10;
/// A task with more queries than this can only use the first half of the node's.
const FEW_QUESTIONS: usize = 100;

/// Why a task may not ask what it wants to.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TooMuch {
    #[error("a name or a path has more than the limit of {QUESTION_BYTES_MAX} bytes")]
    Long,
    #[error("this node's templates would read more than the limit of {0} variables and services")]
    Many(usize),
}

/// All template queries of this node, with their results.
pub(crate) struct TemplateData {
    inner: Mutex<Inner>,
    /// Incremented when the set of queries changes.
    questions: watch::Sender<u64>,
}

/// A query, with the allocation and task that ask if their rights decide about the result.
type Asked = (Query, Option<(String, String)>);

#[derive(Default)]
struct Inner {
    /// The servers have ACLs on, so tasks cannot share the results of variables.
    per_task: bool,
    next: u64,
    by_query: BTreeMap<Asked, Followed>,
    numbers: BTreeMap<u64, Asked>,
}

impl Inner {
    /// The servers would end the session of a node that asks too much.
    fn check_room(&self, queries: &BTreeSet<Asked>) -> Result<(), TooMuch> {
        let limit = if queries.len() > FEW_QUESTIONS { QUESTIONS_MAX / 2 } else { QUESTIONS_MAX };
        for (earlier, query) in queries.iter().filter(|query| !self.by_query.contains_key(query)).enumerate()
        {
            if question(0, query).encoded_len() > QUESTION_BYTES_MAX {
                return Err(TooMuch::Long);
            }
            if self.by_query.len() + earlier >= limit {
                return Err(TooMuch::Many(limit));
            }
        }
        Ok(())
    }
}

struct Followed {
    number: u64,
    told: Option<Arc<Told>>,
    /// The servers have refused the first result for lack of a permission.
    is_denied: bool,
    subscriptions: BTreeMap<u64, Arc<Notify>>,
}

impl Default for TemplateData {
    fn default() -> Self {
        TemplateData { inner: Mutex::default(), questions: watch::Sender::new(0) }
    }
}

impl TemplateData {
    /// Sets whether each task asks for variables by itself. After a change, all tasks render and subscribe again.
    pub(crate) fn ask_per_task(&self, per_task: bool) {
        let mut inner = self.inner.lock();
        if std::mem::replace(&mut inner.per_task, per_task) != per_task {
            inner
                .by_query
                .values()
                .flat_map(|followed| followed.subscriptions.values())
                .for_each(|task| task.notify_one());
        }
    }

    /// Notifies the session of added and removed queries.
    pub(crate) fn questions(&self) -> watch::Receiver<u64> {
        let mut questions = self.questions.subscribe();
        questions.mark_changed();
        questions
    }

    /// The next message for a server that has the queries in `known`; `None` if it is up to date.
    pub(crate) fn ask(&self, known: &mut BTreeSet<u64>) -> Option<Ask> {
        let inner = self.inner.lock();
        let enough: Vec<u64> =
            known.iter().copied().filter(|number| !inner.numbers.contains_key(number)).collect();
        let new = inner.numbers.iter().filter(|(number, _)| !known.contains(number)).take(QUESTIONS_AT_ONCE);
        let questions: Vec<DataQuestion> = new.map(|(number, query)| question(*number, query)).collect();
        known.retain(|number| inner.numbers.contains_key(number));
        known.extend(questions.iter().map(|question| question.number));
        (!questions.is_empty() || !enough.is_empty()).then_some(Ask { questions, enough })
    }

    /// Stores a server's result and wakes the subscribers if it changed.
    pub(crate) fn take(&self, told: Told) {
        let mut inner = self.inner.lock();
        let Some(query) = inner.numbers.get(&told.number).cloned() else { return };
        let Some(followed) = inner.by_query.get_mut(&query) else { return };
        if followed.told.as_deref() == Some(&told) {
            return;
        }
        if let Some(code) = told.failure() {
            tracing::warn!(?query, error = told.error, "template query failed on the server");
            // A task that waits for nodes is told why. One that has them keeps them.
            let has_result = followed.told.as_ref().is_some_and(|last| last.failure().is_none());
            if has_result || !matches!(query.0, Query::Nodes(_)) {
                let is_denied = !has_result && code == ErrorCode::PermissionDenied;
                if std::mem::replace(&mut followed.is_denied, is_denied) != is_denied {
                    followed.subscriptions.values().for_each(|subscription| subscription.notify_one());
                }
                return;
            }
        }
        (followed.told, followed.is_denied) = (Some(Arc::new(told)), false);
        followed.subscriptions.values().for_each(|subscription| subscription.notify_one());
    }
}

fn question(number: u64, (query, asker): &Asked) -> DataQuestion {
    let (namespace, about) = match query.clone() {
        Query::Variable { namespace, path } => (namespace, About::Variable(path)),
        Query::Variables { namespace, prefix } => (namespace, About::Variables(prefix)),
        Query::Service { namespace, name } => (namespace, About::Service(name)),
        Query::Services { namespace } => (namespace, About::Services(true)),
        Query::Catalog(Lookup::Service(name)) => (String::new(), About::DnsService(name)),
        Query::Catalog(Lookup::Node(name)) => (String::new(), About::DnsNode(name)),
        Query::Catalog(Lookup::Address(address)) => (String::new(), About::DnsAddress(address)),
        Query::Catalog(Lookup::Datacenter(name)) => (String::new(), About::DnsDatacenter(name)),
        Query::Catalog(Lookup::ShortNames(namespace)) => (namespace, About::ShortNames(true)),
        Query::Catalog(Lookup::MachineAddresses) => (String::new(), About::MachineAddresses(true)),
        Query::Catalog(Lookup::CallBack(ports)) => {
            (String::new(), About::CallBack(Vec::from_iter(ports.iter().map(u16::to_string)).join(",")))
        }
        Query::Nodes(NodeQuery::Datacenters) => (String::new(), About::Datacenters(true)),
        Query::Nodes(NodeQuery::All) => (String::new(), About::Nodes(true)),
        Query::Nodes(NodeQuery::One(name)) => (String::new(), About::Node(name)),
        Query::Nodes(NodeQuery::Mesh(path)) => (String::new(), About::Mesh(path)),
        Query::Nodes(NodeQuery::MayHaveLeaf(name)) => {
            (String::new(), About::Mesh(Read::MayHaveLeaf(&name).to_string()))
        }
        Query::Nodes(NodeQuery::Routes(list)) => (String::new(), About::Routes(list)),
        Query::Nodes(NodeQuery::Ingress(part)) => (String::new(), About::Ingress(part)),
    };
    let (alloc_id, task) = asker.clone().unwrap_or_default();
    DataQuestion { number, namespace, alloc_id, task, about: Some(about) }
}

/// One task's queries. Dropping it unsubscribes.
pub(crate) struct Subscription {
    answers: Arc<TemplateData>,
    number: u64,
    asker: (String, String),
    queries: BTreeSet<Asked>,
    woken: Arc<Notify>,
}

impl Subscription {
    /// For the agent's own queries, which need no task's rights.
    pub(crate) fn of_node(answers: &Arc<TemplateData>) -> Self {
        Subscription::new(answers, "", "")
    }

    pub(crate) fn new(answers: &Arc<TemplateData>, alloc: &str, task: &str) -> Self {
        let number = {
            let mut inner = answers.inner.lock();
            inner.next += 1;
            inner.next
        };
        Subscription {
            answers: Arc::clone(answers),
            number,
            queries: BTreeSet::new(),
            asker: (alloc.to_owned(), task.to_owned()),
            woken: Arc::default(),
        }
    }

    /// Replaces the set of queries. After an error, the earlier set stays.
    pub(crate) fn follow(&mut self, queries: BTreeSet<Query>) -> Result<(), TooMuch> {
        let mut inner = self.answers.inner.lock();
        let before = (inner.next, inner.numbers.len());
        let asked = |query| {
            let by_task = match &query {
                Query::Nodes(NodeQuery::Mesh(path)) => {
                    matches!(Read::parse(path), Some(Read::Leaf { .. } | Read::Instances(_)))
                }
                Query::Nodes(NodeQuery::MayHaveLeaf(_) | NodeQuery::Ingress(_)) => true,
                Query::Variable { .. } | Query::Variables { .. } | Query::Nodes(_) => inner.per_task,
                _ => false,
            };
            (query, by_task.then(|| self.asker.clone()))
        };
        let queries: BTreeSet<Asked> = queries.into_iter().map(asked).inserted();
        if queries == self.queries {
            return Ok(());
        }
        inner.check_room(&queries)?;
        for query in queries.difference(&self.queries) {
            let number = inner.next + 1;
            let fresh = || Followed { number, told: None, is_denied: false, subscriptions: BTreeMap::new() };
            let followed = inner.by_query.entry(query.clone()).or_insert_with(fresh);
            followed.subscriptions.insert(self.number, Arc::clone(&self.woken));
            if followed.number == number {
                inner.next = number;
                inner.numbers.insert(number, query.clone());
            }
        }
        for query in self.queries.difference(&queries) {
            let Some(followed) = inner.by_query.get_mut(query) else { continue };
            followed.subscriptions.remove(&self.number);
            if followed.subscriptions.is_empty() {
                let number = followed.number;
                inner.by_query.remove(query);
                inner.numbers.remove(&number);
            }
        }
        // Each DNS question subscribes for a moment, which must not wake the session.
        if before != (inner.next, inner.numbers.len()) {
            self.answers.questions.send_modify(|changes| *changes += 1);
        }
        self.queries = queries;
        Ok(())
    }

    /// Adds to the names of missing data which of them the task may not read, whether they exist or not.
    pub(crate) fn name_denied(&self, missing: &mut BTreeSet<String>, region: &str) {
        let inner = self.answers.inner.lock();
        for asked in
            self.queries.iter().filter(|asked| inner.by_query.get(asked).is_some_and(|own| own.is_denied))
        {
            let Query::Variable { namespace, path } = &asked.0 else { continue };
            for function in ["block", "get"] {
                if let Some(name) =
                    missing.take(&format!("nomad.var.{function}({path}@{namespace}.{region})"))
                {
                    missing.insert(format!("{name} (the task may not read this path; use nomad/jobs/JOB, or give the job a policy with `drover acl policy apply -job`)"));
                }
            }
        }
    }

    /// The latest result of each query that has one.
    pub(crate) fn told(&self) -> BTreeMap<Query, Arc<Told>> {
        let inner = self.answers.inner.lock();
        let told = |query: &Asked| Some((query.0.clone(), inner.by_query.get(query)?.told.clone()?));
        self.queries.iter().filter_map(told).inserted()
    }

    /// Waits until a result changes.
    pub(crate) async fn changed(&self) {
        self.woken.notified().await;
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        // Asking for nothing passes no limit.
        let _ = self.follow(BTreeSet::new());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variable(path: &str) -> Query {
        Query::Variable { namespace: "default".into(), path: path.into() }
    }

    #[test]
    fn a_task_that_asks_too_much_fails_alone() {
        let answers = Arc::new(TemplateData::default());
        let (mut greedy, mut modest) = (Subscription::of_node(&answers), Subscription::of_node(&answers));
        let many = |count: usize| (0..count).map(|number| variable(&number.to_string())).inserted();
        greedy.follow(many(QUESTIONS_MAX / 2)).unwrap();
        assert!(matches!(greedy.follow(many(QUESTIONS_MAX / 2 + 1)), Err(TooMuch::Many(50_000))));
        assert!(matches!(modest.follow([variable(&"x".repeat(5_000))].into()), Err(TooMuch::Long)));
        modest.follow([variable("own")].into()).unwrap();
    }

    #[tokio::test]
    async fn queries_are_deduplicated_and_results_reach_all_subscribers() {
        let answers = Arc::new(TemplateData::default());
        let (mut one, mut two) =
            (Subscription::new(&answers, "alloc", "task"), Subscription::new(&answers, "alloc", "task"));
        one.follow([variable("a"), variable("b")].into()).unwrap();
        two.follow([variable("a")].into()).unwrap();
        let mut known = BTreeSet::new();
        let ask = answers.ask(&mut known).unwrap();
        assert_eq!((ask.questions.len(), ask.enough.len()), (2, 0));
        assert!(answers.ask(&mut known).is_none());
        let number =
            ask.questions.iter().find(|question| question.about == Some(About::Variable("a".into())));
        let number = number.unwrap().number;
        answers.take(Told { number, ..Told::default() });
        one.changed().await;
        two.changed().await;
        assert_eq!(two.told().len(), 1);
        // A repeated result wakes no subscriber, and an unknown query number is ignored.
        answers.take(Told { number, ..Told::default() });
        answers.take(Told { number: 99, ..Told::default() });
        assert!(futures::FutureExt::now_or_never(one.changed()).is_none());
        // A new server gets all queries.
        assert_eq!(answers.ask(&mut BTreeSet::new()).unwrap().questions.len(), 2);
        drop(one);
        assert_eq!(answers.ask(&mut known).unwrap().enough.len(), 1);
        drop(two);
        assert_eq!(answers.ask(&mut known).unwrap().enough, [number]);
    }
}
