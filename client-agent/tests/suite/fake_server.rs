//! An in-process fake server: accepts sessions, pushes desired sets, serves allocations and records updates.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use model::codec::{decode, encode};
use model::{AllocId, AllocUpdate, Allocation, ClientStatus, DesiredStatus, Job, Node, NodeId, TaskState};
use proto::v1::agent_message::Body as AgentBody;
use proto::v1::node_agent_server::{NodeAgent, NodeAgentServer};
use proto::v1::server_message::Body as ServerBody;
use proto::v1::{self, AgentMessage, ServerMessage};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::{CancellationToken, DropGuard};
use tonic::transport::server::TcpIncoming;
use tonic::{Request, Response, Status, Streaming};

pub(crate) const CLUSTER: &str = "11111111-2222-3333-4444-555555555555";

#[derive(Default)]
pub(crate) struct Inner {
    pub(crate) index: u64,
    pub(crate) allocs: BTreeMap<AllocId, Allocation>,
    /// Every update, oldest first.
    pub(crate) updates: BTreeMap<AllocId, Vec<AllocUpdate>>,
    pub(crate) nodes: BTreeMap<NodeId, Node>,
    pub(crate) secrets: BTreeSet<String>,
    pub(crate) wants: Vec<v1::Want>,
    pub(crate) sessions: u64,
    pub(crate) heartbeats: u64,
    pub(crate) jobs_sent: u64,
    pub(crate) http: BTreeMap<u64, (u32, String, Vec<u8>, bool)>,
    /// Simulate a version without template queries.
    pub(crate) old: bool,
    /// Leave queries and requests for identities unanswered.
    pub(crate) silent: bool,
    /// Announce ACLs, but sign no request.
    pub(crate) acls: bool,
    /// Variables by path, as templates ask for them.
    pub(crate) variables: BTreeMap<String, BTreeMap<String, String>>,
    /// The current session's template queries, by number.
    pub(crate) questions: BTreeMap<u64, v1::DataQuestion>,
    /// Updates are answered with this error instead of being kept.
    pub(crate) ack_error: String,
    pub(crate) refuse: Option<v1::Refused>,
    pub(crate) cluster: String,
    to_agent: Option<mpsc::Sender<Result<ServerMessage, Status>>>,
}

/// The server; it ends when dropped.
pub(crate) struct FakeServer {
    pub(crate) address: SocketAddr,
    pub(crate) inner: Arc<Mutex<Inner>>,
    changed: watch::Sender<u64>,
    _end: DropGuard,
}

struct Service {
    inner: Arc<Mutex<Inner>>,
    changed: watch::Sender<u64>,
}

pub(crate) fn server_message(body: ServerBody) -> ServerMessage {
    ServerMessage { traceparent: String::new(), body: Some(body) }
}

impl Inner {
    /// Gives a task its default identity and new tokens for the others, and a node none.
    fn signed(&self, asked: &v1::Sign) -> v1::Signed {
        let default = v1::SignedIdentity { name: "default".into(), token: "signed".into(), expires_at: 0 };
        let alloc = asked.alloc_id.parse().ok().and_then(|id| self.allocs.get(&id));
        let tasks = alloc.iter().flat_map(|alloc| &alloc.job.task_groups[0].tasks);
        let others = tasks.filter(|task| task.name == asked.task).flat_map(|task| &task.identities);
        let others = others.map(|identity| v1::SignedIdentity {
            name: identity.name.clone(),
            token: format!("{}-{}", identity.name, runtime::Mint::random().uuid()),
            expires_at: jiff::Timestamp::now().as_second() + identity.ttl.0 / 1_000_000_000,
        });
        let error = if asked.alloc_id.is_empty() { "this server signs only for tasks" } else { "" };
        let identities = std::iter::once(default).chain(others).collect();
        v1::Signed { number: asked.number, error: error.into(), identities }
    }

    /// `listed` has the ids of the last set of the session.
    fn set(&self, listed: &mut BTreeSet<AllocId>) -> v1::DesiredSet {
        let refs = self.allocs.values().map(|alloc| v1::AllocRef {
            id: alloc.id.to_string(),
            alloc_modify_index: alloc.alloc_modify_index,
            desired_status: alloc.desired_status.as_str().to_owned(),
            no_shutdown_delay: alloc.desired_transition.skips_shutdown_delay(),
        });
        let before = std::mem::replace(listed, self.allocs.keys().copied().collect());
        let removed = before.difference(listed).map(ToString::to_string).collect();
        v1::DesiredSet {
            index: self.index,
            allocs: refs.collect(),
            removed,
            is_change: true,
            ..Default::default()
        }
    }

    fn bodies(&mut self, want: &v1::Want, sent: &mut BTreeSet<(String, u64)>) -> v1::Bodies {
        let mut bodies = v1::Bodies::default();
        for id in &want.alloc_ids {
            let Some(alloc) = self.allocs.get(&id.parse().unwrap()) else {
                continue;
            };
            bodies.allocs.push(encode(alloc).into());
            if sent.insert((alloc.job_id.clone(), alloc.job_version)) {
                bodies.jobs.push(encode(&*alloc.job).into());
            }
        }
        for wanted in &want.jobs {
            let job = self.allocs.values().map(|alloc| &alloc.job).find(|job| job.id == wanted.job_id);
            bodies.jobs.extend(job.map(|job| encode(&**job).into()));
        }
        self.jobs_sent += bodies.jobs.len() as u64;
        bodies
    }

    fn take_status(&mut self, batch: v1::StatusBatch) -> v1::StatusAck {
        if self.ack_error.is_empty() {
            for bytes in &batch.updates {
                let update: AllocUpdate = decode(bytes).unwrap();
                self.updates.entry(update.id).or_default().push(update);
            }
        }
        v1::StatusAck { batch: batch.batch, index: self.index, error: self.ack_error.clone() }
    }

    fn take_questions(&mut self, ask: v1::Ask) {
        self.questions.retain(|number, _| !ask.enough.contains(number));
        self.questions.extend(ask.questions.into_iter().map(|question| (question.number, question)));
    }

    /// The answer to a question about one variable; there are no others in these tests.
    fn told(&self, number: u64) -> v1::Told {
        let Some(v1::data_question::About::Variable(path)) = &self.questions[&number].about else {
            return v1::Told { number, ..v1::Told::default() };
        };
        let found = self.variables.get(path).map(|items| v1::VariableFound {
            path: path.clone(),
            items: items.clone().into_iter().collect(),
            ..v1::VariableFound::default()
        });
        v1::Told { number, variables: found.into_iter().collect(), ..v1::Told::default() }
    }

    fn take_http(&mut self, frame: v1::HttpChunkFrame) {
        let answer = self.http.entry(frame.request).or_default();
        if frame.status != 0 {
            answer.0 = frame.status;
            answer.1 = frame.content_type;
        }
        answer.2.extend_from_slice(&frame.body);
        answer.3 |= frame.end;
    }
}

#[tonic::async_trait]
impl NodeAgent for Service {
    type SessionStream = ReceiverStream<Result<ServerMessage, Status>>;

    type AnswerStream = ReceiverStream<Result<v1::AnswerEnd, Status>>;

    /// As a server that does not hold the session, so that the agent has to answer over that.
    async fn answer(
        &self,
        _: Request<Streaming<v1::AnswerPart>>,
    ) -> Result<Response<Self::AnswerStream>, Status> {
        Err(Status::not_found("no such request"))
    }

    async fn session(
        &self,
        request: Request<Streaming<AgentMessage>>,
    ) -> Result<Response<Self::SessionStream>, Status> {
        let mut incoming = request.into_inner();
        let (to_agent, stream) = mpsc::channel(64);
        let (inner, mut changed) = (Arc::clone(&self.inner), self.changed.subscribe());
        tokio::spawn(async move {
            let Ok(Some(AgentMessage { body: Some(AgentBody::Hello(hello)), .. })) = incoming.message().await
            else {
                return;
            };
            {
                let mut inner = inner.lock().unwrap();
                inner.sessions += 1;
                inner.secrets.insert(hello.secret);
                let node: Node = decode(&hello.node).unwrap();
                inner.nodes.insert(node.id, node);
                inner.to_agent = Some(to_agent.clone());
                inner.questions.clear();
                let answer = match inner.refuse.clone() {
                    Some(refused) => ServerBody::Refused(refused),
                    None => ServerBody::Welcome(v1::Welcome {
                        knows_networks: !inner.old,
                        feature_level: if inner.old { 0 } else { model::FeatureLevel::KNOWN.0 },
                        root_keys: None,
                        time_ns: 0,
                        epoch: String::new(),
                        cluster_id: inner.cluster.clone(),
                        heartbeat_ttl_ms: 150,
                        consul_url: String::new(),
                        consul_is_found: false,
                        services_log_in: false,
                        tasks_log_in: false,
                        index: inner.index,
                        servers: Vec::new(),
                        answers: true,
                        signs: true,
                        wants_inventory: false,
                        access: inner.acls.then(v1::SessionAccess::default),
                    }),
                };
                // Under the lock, or a test's request could reach the agent before its welcome.
                to_agent.try_send(Ok(server_message(answer))).ok();
            }
            let (mut sent, mut listed) = (BTreeSet::new(), BTreeSet::new());
            changed.mark_changed();
            loop {
                let answers: Vec<ServerBody> = tokio::select! {
                    message = incoming.message() => {
                        let Ok(Some(message)) = message else { return };
                        let mut inner = inner.lock().unwrap();
                        // What was on its way when the session was cut must not change the next session.
                        if !inner.to_agent.as_ref().is_some_and(|present| present.same_channel(&to_agent)) {
                            return;
                        }
                        match message.body {
                            Some(AgentBody::Want(want)) => {
                                inner.wants.push(want.clone());
                                vec![ServerBody::Bodies(inner.bodies(&want, &mut sent))]
                            }
                            Some(AgentBody::Status(batch)) => vec![ServerBody::StatusAck(inner.take_status(batch))],
                            Some(AgentBody::Http(frame)) => { inner.take_http(frame); vec![] }
                            Some(AgentBody::Ask(_) | AgentBody::Sign(_)) if inner.silent => vec![],
                            Some(AgentBody::Ask(ask)) => {
                                let numbers: Vec<u64> = ask.questions.iter().map(|question| question.number).collect();
                                inner.take_questions(ask);
                                numbers.into_iter().map(|number| ServerBody::Told(inner.told(number))).collect()
                            }
                            Some(AgentBody::Sign(asked)) => vec![ServerBody::Signed(inner.signed(&asked))],
                            Some(AgentBody::Heartbeat(_)) => { inner.heartbeats += 1; vec![] }
                            Some(AgentBody::InputAck(_) | AgentBody::Node(_) | AgentBody::Hello(_) | AgentBody::Inventory(_)) | None => vec![],
                        }
                    }
                    Ok(()) = changed.changed() => vec![ServerBody::Desired(inner.lock().unwrap().set(&mut listed))],
                };
                for answer in answers {
                    if to_agent.send(Ok(server_message(answer))).await.is_err() {
                        return;
                    }
                }
            }
        });
        Ok(Response::new(ReceiverStream::new(stream)))
    }
}

impl FakeServer {
    pub(crate) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let inner = Arc::new(Mutex::new(Inner { cluster: CLUSTER.to_owned(), ..Inner::default() }));
        let changed = watch::Sender::new(0);
        let end = CancellationToken::new();
        let service = NodeAgentServer::new(Service { inner: Arc::clone(&inner), changed: changed.clone() });
        let stop = end.clone().cancelled_owned();
        tokio::spawn(
            tonic::transport::Server::builder()
                .add_service(service)
                .serve_with_incoming_shutdown(TcpIncoming::from(listener).with_nodelay(Some(true)), stop),
        );
        FakeServer { address, inner, changed, _end: end.drop_guard() }
    }

    /// Changes what the server knows and pushes the new set.
    pub(crate) fn change<T>(&self, change: impl FnOnce(&mut Inner) -> T) -> T {
        let mut inner = self.inner.lock().unwrap();
        inner.index += 1;
        let result = change(&mut inner);
        drop(inner);
        self.changed.send_modify(|count| *count += 1);
        result
    }

    /// Writes a variable with one item and notifies a subscribed agent.
    pub(crate) async fn write(&self, path: &str, key: &str, value: &str) {
        let told: Vec<v1::Told> = {
            let mut inner = self.inner.lock().unwrap();
            inner.variables.insert(path.to_owned(), [(key.to_owned(), value.to_owned())].into());
            inner.questions.keys().map(|number| inner.told(*number)).collect()
        };
        for told in told {
            self.send(ServerBody::Told(told)).await;
        }
    }

    /// Reads the server's state without pushing a set.
    pub(crate) fn inspect<T>(&self, inspect: impl FnOnce(&Inner) -> T) -> T {
        inspect(&self.inner.lock().unwrap())
    }

    /// Sends one message to the agent as it is.
    pub(crate) async fn send(&self, body: ServerBody) {
        let to_agent = self.inner.lock().unwrap().to_agent.clone().unwrap();
        to_agent.send(Ok(server_message(body))).await.unwrap();
    }

    /// Ends the present session.
    pub(crate) async fn cut(&self) {
        let to_agent = self.inner.lock().unwrap().to_agent.take().unwrap();
        to_agent.send(Err(Status::unavailable("cut"))).await.ok();
    }

    /// Ends the current session and refuses new ones.
    pub(crate) async fn vanish(self) {
        let present = self.inner.lock().unwrap().to_agent.take().unwrap();
        drop(self);
        present.send(Err(Status::unavailable("gone"))).await.ok();
    }

    /// Waits for the node to introduce itself.
    pub(crate) async fn node_id(&self) -> NodeId {
        crate::eventually("the node registers", || self.inspect(|inner| inner.nodes.keys().next().copied()))
            .await
    }

    /// Places an allocation of the job's only group.
    pub(crate) async fn place(&self, job: &Arc<Job>) -> AllocId {
        self.place_with(job, |_| {}).await
    }

    /// Places a job's allocation as `adjust` leaves it.
    pub(crate) async fn place_with(&self, job: &Arc<Job>, adjust: impl FnOnce(&mut Allocation)) -> AllocId {
        let node_id = self.node_id().await;
        self.change(|inner| {
            let id = inner.add(job, node_id);
            inner.allocs.get_mut(&id).map(adjust);
            id
        })
    }

    pub(crate) fn stop(&self, id: AllocId) {
        self.change(|inner| {
            let index = inner.index;
            let alloc = inner.allocs.get_mut(&id).unwrap();
            alloc.desired_status = DesiredStatus::Stop;
            alloc.alloc_modify_index = index;
        });
    }

    pub(crate) fn remove(&self, id: AllocId) {
        self.change(|inner| inner.allocs.remove(&id));
    }

    pub(crate) fn status(&self, id: AllocId) -> Option<ClientStatus> {
        self.inspect(|inner| Some(inner.updates.get(&id)?.last()?.client_status))
    }

    pub(crate) fn task(&self, id: AllocId, task: &str) -> Option<TaskState> {
        self.inspect(|inner| inner.updates.get(&id)?.last()?.task_states.get(task).cloned())
    }

    /// Waits until the agent reports a status.
    pub(crate) async fn until(&self, id: AllocId, status: ClientStatus) -> AllocUpdate {
        let what = format!("{id} is {status:?}");
        crate::eventually(&what, || {
            self.inspect(|inner| {
                inner.updates.get(&id)?.last().filter(|update| update.client_status == status).cloned()
            })
        })
        .await
    }

    /// Sends an HTTP request over the agent's session.
    pub(crate) async fn http(
        &self,
        request: u64,
        method: &str,
        target: &str,
        body: &str,
    ) -> (u32, String, String) {
        let frame = v1::HttpRequestFrame {
            ticket: "ticket".into(),
            request,
            method: method.to_owned(),
            target: target.to_owned(),
            body: body.as_bytes().to_vec().into(),
            cancel: false,
            conversation: false,
            signature: String::new(),
        };
        self.send(ServerBody::Http(frame)).await;
        let what = format!("an answer to {target}");
        let answer = crate::eventually(&what, || {
            self.inspect(|inner| inner.http.get(&request).filter(|answer| answer.3).cloned())
        });
        let (status, content_type, body, _) = answer.await;
        (status, content_type, String::from_utf8(body).unwrap())
    }
}

impl Inner {
    pub(crate) fn add(&mut self, job: &Arc<Job>, node_id: NodeId) -> AllocId {
        let id = AllocId(runtime::Mint::random().uuid());
        let group = &job.task_groups[0];
        let alloc = Allocation {
            id,
            name: model::alloc::alloc_name(&job.id, &group.name, 0),
            node_id,
            namespace: job.namespace.clone(),
            job_id: job.id.clone(),
            job_create_index: job.create_index,
            job_version: job.version,
            job: Arc::clone(job),
            task_group: group.name.clone(),
            resources: model::AllocatedResources::of_group(group, &model::resources::Assigned::default()),
            create_index: self.index,
            modify_index: self.index,
            alloc_modify_index: self.index,
            ..Allocation::default()
        };
        self.allocs.insert(id, alloc);
        id
    }
}
