//! Owns the allocation runners and applies the servers' desired sets to them. One tokio task, no locks.
//!
//! `reconcile.rs` decides the actions; this module carries them out.

mod inventory;
mod moved;

pub(crate) use moved::begin_when_admitted;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use model::codec::decode;
use model::takeover::Inventory;
use model::{AllocId, AllocUpdate, Allocation, ClientStatus, DesiredStatus, Job, NodeId};
use proto::desired::Desired;
use proto::v1;
use sorting::{Inserted, SliceOrder};
use tokio::sync::{mpsc, oneshot};
use tokio_util::task::TaskTracker;
use workdir::AllocDir;

use crate::alloc::command::AllocCommand;
use crate::alloc::context::AllocContext;
use crate::alloc::reconcile::{Action, DesiredAlloc, KnownAlloc, acceptable, reconcile};
use crate::alloc::runner::{self, SavedState};
use crate::clock::now_ns;
use crate::node::store::rows::{AllocRow, JobId, Restored};

/// Ids asked for in one message.
const WANT_MAX: usize = 256;
const QUEUE_MAX: usize = 64;
/// How long tasks may take to end with the agent, on top of their kill timeout.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// The outgoing channel of the session on which a message arrived.
pub(crate) type Session = mpsc::Sender<v1::AgentMessage>;

pub(crate) enum Message {
    /// The epoch of a session that begins.
    Epoch(String),
    /// Another agent is the node, so no task may start until a server says otherwise.
    Refused,
    /// Asks for the parts of the inventory.
    Inventory(oneshot::Sender<Vec<Inventory>>),
    /// A complete set.
    Desired(Desired, Session),
    /// Bodies and jobs that were asked for.
    Bodies(v1::Bodies, Session),
    /// Shut down, killing the tasks if `kill` is set.
    Shutdown { kill: bool, done: oneshot::Sender<()> },
}

/// What follows when the leftovers of an allocation have been stopped.
enum Afterwards {
    Report(Box<AllocUpdate>),
    Remove,
    SetAside,
}

struct Entry {
    alloc_modify_index: u64,
    stopping: bool,
    forgetting: bool,
    /// As the servers last sent it.
    alloc: Arc<Allocation>,
    /// `None` if the allocation was already stopped or terminal when it arrived.
    commands: Option<mpsc::Sender<AllocCommand>>,
}

/// The allocations of this node.
pub(crate) struct Allocations {
    context: Arc<AllocContext>,
    tracker: TaskTracker,
    node_id: NodeId,
    last_index: u64,
    /// The last session's epoch. It is not stored, because treating it as new after a restart is harmless.
    epoch: String,
    desired: BTreeMap<AllocId, DesiredAlloc>,
    jobs: BTreeMap<JobId, Arc<Job>>,
    entries: BTreeMap<AllocId, Entry>,
    /// Bodies that wait for their job.
    waiting: BTreeMap<AllocId, Allocation>,
    swept: bool,
    /// The client state was new, so a directory that nothing knows of may hold what a job still needs.
    has_forgotten: bool,
    gone: mpsc::Sender<AllocId>,
}

/// Starts the loop. Restored allocations resume before any server is contacted.
pub(crate) fn begin(
    context: &Arc<AllocContext>,
    tracker: &TaskTracker,
    restored: Restored,
) -> mpsc::Sender<Message> {
    let (messages, inbox) = mpsc::channel(QUEUE_MAX);
    let (gone, gone_inbox) = mpsc::channel(QUEUE_MAX);
    let mut allocations = Allocations {
        context: Arc::clone(context),
        tracker: tracker.clone(),
        node_id: context.tasks.node.id(),
        last_index: restored.last_index,
        epoch: String::new(),
        desired: BTreeMap::new(),
        jobs: restored.jobs,
        entries: BTreeMap::new(),
        waiting: BTreeMap::new(),
        swept: false,
        has_forgotten: restored.last_index == 0,
        gone,
    };
    let mut allocs: Vec<_> = restored.allocs.into_iter().collect();
    // Restore predecessors first, because their successors look them up.
    allocs.order_by_key(|(_, found)| found.row.as_ref().map_or(0, |row| row.alloc.create_index));
    for (id, found) in allocs {
        allocations.restore(id, found);
    }
    context.registry.set_restored();
    context.tasks.inputs.csi.mounts.resume();
    tracker.spawn(runtime::task::vital("allocations", allocations.run(inbox, gone_inbox)));
    messages
}

impl Allocations {
    fn restore(&mut self, id: AllocId, found: crate::node::store::rows::RestoredAlloc) {
        let job = found.row.as_ref().and_then(|row| self.jobs.get(&JobId::of_alloc(&row.alloc))).cloned();
        let (Some(mut row), Some(job)) = (found.row, job) else {
            tracing::warn!(alloc = %id, "incomplete allocation in the client state; fetching it from the servers");
            return;
        };
        let mut alloc = std::mem::take(&mut row.alloc);
        alloc.job = job;
        self.context.outbox.acknowledged_before(found.acknowledged.clone());
        let mut entry = self.entry(&alloc);
        if row.confirmed_in != self.context.tasks.store.life() {
            // The next set then has it fetched again, which confirms it.
            entry.alloc_modify_index = 0;
        }
        let saved =
            SavedState { is_confirmed: false, row, tasks: found.tasks, acknowledged: found.acknowledged };
        entry.commands = Some(runner::begin(&self.context, &self.tracker, alloc, saved, self.gone.clone()));
        self.entries.insert(id, entry);
    }

    fn entry(&self, alloc: &Allocation) -> Entry {
        Entry {
            alloc_modify_index: alloc.alloc_modify_index,
            stopping: alloc.desired_status != DesiredStatus::Run,
            forgetting: false,
            alloc: Arc::new(alloc.clone()),
            commands: None,
        }
    }

    async fn run(mut self, mut inbox: mpsc::Receiver<Message>, mut gone: mpsc::Receiver<AllocId>) {
        loop {
            tokio::select! {
                () = self.context.tasks.cancel.cancelled() => return,
                message = inbox.recv() => match message {
                    Some(Message::Epoch(epoch)) => self.enter_epoch(epoch),
                    Some(Message::Refused) => self.doubt_all().await,
                    // The session may have ended.
                    Some(Message::Inventory(reply)) => drop(reply.send(self.inventory())),
                    Some(Message::Desired(set, session)) => self.desired(set, &session).await,
                    Some(Message::Bodies(bodies, session)) => self.bodies(bodies, &session).await,
                    Some(Message::Shutdown { kill, done }) => {
                        if kill {
                            self.kill_all().await;
                        }
                        // The agent may have stopped waiting.
                        let _ = done.send(());
                        return;
                    }
                    None => return,
                },
                Some(id) = gone.recv() => {
                    self.entries.remove(&id);
                    self.drop_jobs();
                }
            }
        }
    }

    /// In a new epoch the servers may have lost status updates, and their indexes may be lower than before.
    fn enter_epoch(&mut self, epoch: String) {
        if epoch == self.epoch {
            return;
        }
        self.epoch = epoch;
        self.last_index = 0;
        self.entries.values_mut().for_each(|entry| entry.alloc_modify_index = 0);
        self.context.outbox.repeat_all();
        self.context.tasks.inputs.csi.enter_epoch();
    }

    async fn doubt_all(&mut self) {
        self.entries.values_mut().for_each(|entry| entry.alloc_modify_index = 0);
        for id in Vec::from_iter(self.entries.keys().copied()) {
            self.send_command(id, AllocCommand::Doubt).await;
        }
    }

    async fn desired(&mut self, set: Desired, session: &Session) {
        if !acceptable(set.index, self.last_index) {
            tracing::debug!(index = set.index, last = self.last_index, "ignoring outdated desired set");
            return;
        }
        self.last_index = set.index;
        self.context.tasks.store.put_last_index(set.index);
        self.desired = set.allocs;
        // This comes before any stop, so that a plugin that stops with its users knows of them.
        let mounts = &self.context.tasks.inputs.csi.mounts;
        mounts.expect_ends(|id| self.desired.get(&id).is_none_or(|wanted| !wanted.run));
        mounts.tell(set.volumes);
        self.waiting.retain(|id, _| self.desired.contains_key(id));
        let known = self.entries.iter().filter(|(_, entry)| !entry.forgetting).map(|(id, entry)| {
            (*id, KnownAlloc { alloc_modify_index: entry.alloc_modify_index, stopping: entry.stopping })
        });
        let actions = reconcile(&self.desired, &known.inserted());
        let mut wanted = Vec::new();
        for (id, action) in actions {
            match action {
                Action::Want => wanted.push(id),
                Action::Stop => {
                    let wanted = self.desired.get(&id);
                    let no_shutdown_delay = wanted.is_some_and(|wanted| wanted.no_shutdown_delay);
                    self.send_command(id, AllocCommand::Stop { no_shutdown_delay }).await;
                }
                Action::Forget => self.forget(id).await,
            }
        }
        wanted.retain(|id| !self.entries.get(id).is_some_and(|entry| entry.forgetting));
        for ids in wanted.chunks(WANT_MAX) {
            let alloc_ids = ids.iter().map(ToString::to_string).collect();
            want(session, v1::Want { alloc_ids, jobs: Vec::new() }).await;
        }
        self.sweep();
    }

    async fn send_command(&mut self, id: AllocId, command: AllocCommand) {
        let Some(entry) = self.entries.get_mut(&id) else {
            return;
        };
        if matches!(command, AllocCommand::Stop { .. }) {
            entry.stopping = true;
        }
        if let Some(commands) = &entry.commands {
            // A closed channel means that the runner has removed its allocation.
            let _ = commands.send(command).await;
        }
    }

    async fn forget(&mut self, id: AllocId) {
        let Some(entry) = self.entries.get_mut(&id) else {
            return;
        };
        entry.forgetting = true;
        if entry.commands.is_some() {
            return self.send_command(id, AllocCommand::Forget).await;
        }
        self.entries.remove(&id);
        self.context.outbox.remove(id);
        self.remove_leftovers(id, Afterwards::Remove);
        self.drop_jobs();
    }

    /// Stops the leftovers of an allocation without a runner.
    fn remove_leftovers(&self, id: AllocId, then: Afterwards) {
        let (drivers, outbox) = (self.context.tasks.drivers.clone(), Arc::clone(&self.context.outbox));
        let (networks, csi) = (self.context.networks.clone(), Arc::clone(&self.context.tasks.inputs.csi));
        let (root, context) = (AllocDir::of(&self.context.alloc_dir, id), Arc::clone(&self.context));
        self.tracker.spawn(
            async move {
                drivers.end_all(id, &root).await;
                // Nomad names its network namespaces in the same way.
                if root.is_own() {
                    networks.clear(id, &root).await;
                }
                if csi.mounts.holders().contains(&id) {
                    // The mounts stay in use for as long as a container's paths are pinned.
                    root.tasks().iter().for_each(|task| drop(task.release_pins()));
                    if !csi.mounts.unmount(id).await {
                        return;
                    }
                }
                match then {
                    Afterwards::Report(update) => outbox.put(*update, String::new()),
                    // What stays is logged, and removed later.
                    Afterwards::Remove => drop(super::removal::remove_directory(&context, id).await),
                    Afterwards::SetAside => super::removal::set_aside(&context, id).await,
                }
            }
            .boxed(),
        );
    }

    /// Removes unknown allocations' tasks and directories, once, after the first complete set.
    fn sweep(&mut self) {
        if std::mem::replace(&mut self.swept, true) {
            return;
        }
        let known = self.desired.keys().chain(self.entries.keys()).copied().inserted();
        let drivers = self.context.tasks.drivers.clone();
        self.tracker.spawn(async move { drivers.sweep(&known).await }.boxed());
        let ids = AllocDir::all(&self.context.alloc_dir).into_iter().map(|(id, _)| id);
        let ids: BTreeSet<_> = ids.chain(self.context.tasks.inputs.csi.mounts.holders()).inserted();
        for id in
            ids.into_iter().filter(|id| !self.desired.contains_key(id) && !self.entries.contains_key(id))
        {
            tracing::warn!(alloc = %id, "removing allocation unknown to the servers");
            self.remove_leftovers(
                id,
                if self.has_forgotten { Afterwards::SetAside } else { Afterwards::Remove },
            );
        }
    }

    async fn bodies(&mut self, bodies: v1::Bodies, session: &Session) {
        for bytes in &bodies.jobs {
            match decode::<Job>(bytes) {
                Ok(job) => self.add_job(job),
                Err(error) => tracing::error!(%error, "cannot decode a job from the server"),
            }
        }
        for bytes in &bodies.allocs {
            match decode::<Allocation>(bytes) {
                Ok(alloc) => drop(self.waiting.insert(alloc.id, alloc)),
                Err(error) => tracing::error!(%error, "cannot decode an allocation from the server"),
            }
        }
        let mut missing = BTreeSet::new();
        let mut arrived = Vec::from_iter(std::mem::take(&mut self.waiting));
        // Predecessors come first, because their successors look them up.
        arrived.order_by_key(|(_, alloc)| alloc.create_index);
        for (id, mut alloc) in arrived {
            match self.jobs.get(&JobId::of_alloc(&alloc)) {
                Some(job) => {
                    alloc.job = Arc::clone(job);
                    self.place(alloc).await;
                }
                None => {
                    missing.insert(JobId::of_alloc(&alloc));
                    self.waiting.insert(id, alloc);
                }
            }
        }
        // Request missing jobs only in response to allocations, so that requests cannot loop.
        if !missing.is_empty() && !bodies.allocs.is_empty() {
            let jobs = missing.into_iter().map(|id| v1::JobRef {
                namespace: id.namespace,
                job_id: id.job_id,
                create_index: id.create_index,
                version: id.version,
            });
            want(session, v1::Want { alloc_ids: Vec::new(), jobs: jobs.collect() }).await;
        }
    }

    fn add_job(&mut self, job: Job) {
        let id = JobId::of_job(&job);
        self.context.tasks.store.put_job(&id, &without_mount_flags(&job));
        // A job may come again, and its allocations are to share one copy.
        if self.jobs.get(&id).is_none_or(|known| known.job_modify_index != job.job_modify_index) {
            self.jobs.insert(id, Arc::new(job));
        }
    }

    async fn place(&mut self, mut alloc: Allocation) {
        let id = alloc.id;
        // The body may be older than the last desired set, which is authoritative.
        let Some(wanted) = self.desired.get(&id) else {
            return;
        };
        if alloc.node_id != self.node_id {
            log_alloc!(error, alloc, node = %alloc.node_id, "ignoring allocation placed on another node");
            return;
        }
        if !wanted.run && alloc.desired_status == DesiredStatus::Run {
            alloc.desired_status = DesiredStatus::Stop;
        }
        let mut entry = self.entry(&alloc);
        if let Some(known) = self.entries.get_mut(&id) {
            if known.forgetting || known.alloc_modify_index > alloc.alloc_modify_index {
                return;
            }
            entry.commands = known.commands.take();
            entry.stopping |= known.stopping;
            self.entries.insert(id, entry);
            return self.send_command(id, AllocCommand::Update(Arc::new(alloc))).await;
        }
        let ended = alloc.client_status.terminal();
        if !ended && alloc.desired_status == DesiredStatus::Run {
            let row = AllocRow { line: self.line(&alloc), ..AllocRow::default() };
            let saved = SavedState { is_confirmed: true, row, ..SavedState::default() };
            entry.commands =
                Some(runner::begin(&self.context, &self.tracker, alloc, saved, self.gone.clone()));
        } else if !ended {
            let update = AllocUpdate {
                id,
                client_status: ClientStatus::Complete,
                client_description: "All tasks have completed".to_owned(),
                modify_time_ns: now_ns(),
                ..AllocUpdate::default()
            };
            self.remove_leftovers(id, Afterwards::Report(Box::new(update)));
        } else if self.context.tasks.inputs.csi.mounts.holders().contains(&id) {
            self.remove_leftovers(id, Afterwards::Remove);
        }
        self.entries.insert(id, entry);
    }

    /// The value of [`AllocRow::line`].
    fn line(&self, alloc: &Allocation) -> Vec<AllocId> {
        let earlier = |id: &AllocId| {
            self.entries
                .get(id)
                .filter(|_| !self.context.registry.has_begun(*id))
                .map(|entry| entry.alloc.previous_allocation)
        };
        std::iter::successors(Some(alloc.previous_allocation), earlier)
            .filter(|id| !id.is_nil())
            .take(Allocation::DISK_LINE_MAX)
            .collect()
    }

    fn drop_jobs(&mut self) {
        let used: BTreeSet<JobId> =
            self.entries.values().map(|entry| JobId::of_alloc(&entry.alloc)).inserted();
        let waiting: BTreeSet<JobId> = self.waiting.values().map(JobId::of_alloc).inserted();
        let store = &self.context.tasks.store;
        self.jobs.retain(|id, _| {
            let keep = used.contains(id) || waiting.contains(id);
            if !keep {
                store.remove_job(id);
            }
            keep
        });
    }

    async fn kill_all(&mut self) {
        self.context.tasks.inputs.csi.mounts.expect_ends(|_| true);
        let mut waiting = Vec::new();
        for commands in self.entries.values().filter_map(|entry| entry.commands.as_ref()) {
            let (done, ended) = oneshot::channel();
            if commands.send(AllocCommand::Shutdown(done)).await.is_ok() {
                waiting.push(ended);
            }
        }
        let kill = Duration::from_nanos(self.context.tasks.max_kill_timeout_ns.max(0).unsigned_abs());
        let all = futures::future::join_all(waiting);
        if tokio::time::timeout(kill + SHUTDOWN_TIMEOUT, all).await.is_err() {
            tracing::error!("timed out waiting for tasks to stop");
        }
    }
}

/// A volume's mount flags may hold passwords, and each grant brings them anew.
fn without_mount_flags(job: &Job) -> Cow<'_, Job> {
    let mut volumes = job.task_groups.iter().flat_map(|group| group.volumes.values());
    if volumes.all(|volume| volume.mount_options.is_none()) {
        return Cow::Borrowed(job);
    }
    let mut job = job.clone();
    let volumes = job.task_groups.iter_mut().flat_map(|group| group.volumes.values_mut());
    volumes
        .filter_map(|volume| volume.mount_options.as_mut())
        .for_each(|options| options.mount_flags.clear());
    Cow::Owned(job)
}

async fn want(session: &Session, want: v1::Want) {
    let message =
        v1::AgentMessage { traceparent: String::new(), body: Some(v1::agent_message::Body::Want(want)) };
    // If the session has ended, the next session's first set triggers the request again.
    let _ = session.send(message).await;
}
