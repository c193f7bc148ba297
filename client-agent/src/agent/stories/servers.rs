//! The modelled servers, and their session with the agent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::codec::encode;
use model::{AllocId, AllocUpdate, Allocation, DesiredStatus, Job};
use proto::desired::{Desired, DesiredAlloc};
use proto::v1::{self, agent_message::Body};
use tokio::sync::{mpsc, watch};

use super::history::Fact;
use super::machine::Machine;
use crate::alloc::allocations::Message;
use crate::alloc::context::AllocContext;

#[derive(Default)]
pub(super) struct Servers {
    pub(super) are_away: bool,
    pub(super) variable: u64,
    pub(super) variable_is_gone: bool,
    /// The number of the newest allocation, and of the newest that was told to stop.
    pub(super) placed: u64,
    stopped: u64,
    index: u64,
    allocs: BTreeMap<AllocId, Allocation>,
}

pub(super) fn id(number: u64) -> AllocId {
    // The high bits keep the order of the ids from being that of the allocations.
    AllocId(uuid::Uuid::from_u64_pair(number.wrapping_mul(0x9e37_79b9_7f4a_7c15), number))
}

impl Servers {
    pub(super) fn stop(&mut self) {
        (self.stopped, self.index) = (self.placed, self.index + 1);
        for alloc in self.allocs.values_mut().filter(|alloc| alloc.desired_status == DesiredStatus::Run) {
            (alloc.desired_status, alloc.alloc_modify_index) = (DesiredStatus::Stop, self.index);
        }
    }

    pub(super) fn purge(&mut self) {
        self.stop();
        self.allocs.clear();
    }

    pub(super) fn update(&mut self, job: &Arc<Job>) {
        self.stop();
        let previous = Some(id(self.placed)).filter(|id| self.allocs.contains_key(id));
        self.placed += 1;
        let alloc = Allocation {
            id: id(self.placed),
            previous_allocation: previous.unwrap_or_default(),
            namespace: job.namespace.clone(),
            job_id: job.id.clone(),
            job: Arc::clone(job),
            name: "story.g[0]".into(),
            task_group: "g".into(),
            create_index: self.index,
            alloc_modify_index: self.index,
            ..Allocation::default()
        };
        self.allocs.insert(alloc.id, alloc);
    }

    fn set(&self) -> Desired {
        let allocs = self.allocs.values().map(|alloc| (alloc.id, DesiredAlloc::of(alloc))).collect();
        Desired { index: self.index, allocs, ..Desired::default() }
    }

    fn bodies(&self, want: &v1::Want) -> v1::Bodies {
        let allocs = || want.alloc_ids.iter().filter_map(|id| self.allocs.get(&id.parse().unwrap()));
        v1::Bodies {
            allocs: allocs().map(|alloc| encode(alloc).into()).collect(),
            jobs: allocs().take(1).map(|alloc| encode(&*alloc.job).into()).collect(),
        }
    }

    fn told(&self, number: u64) -> v1::Told {
        if self.variable_is_gone {
            return v1::Told { number, ..Default::default() };
        }
        let items = [("value".to_owned(), self.variable.to_string())].into_iter().collect();
        let variables = vec![v1::VariableFound { path: "nomad/jobs".into(), items, ..Default::default() }];
        v1::Told { number, variables, ..Default::default() }
    }

    fn take(&mut self, update: &AllocUpdate) {
        if let Some(alloc) = self.allocs.get_mut(&update.id).filter(|alloc| !alloc.client_status.terminal()) {
            alloc.client_status = update.client_status;
        }
    }
}

/// Serves one run of the agent. While the servers are away, it only notes what the agent would send.
pub(super) async fn serve(
    servers: watch::Sender<Servers>,
    machine: Machine,
    context: Arc<AllocContext>,
    agent: mpsc::Sender<Message>,
) {
    let (mut changes, (session, mut wants)) = (servers.subscribe(), mpsc::channel(64));
    let (answers, mut asked, mut unsent) = (&context.tasks.answers, BTreeSet::new(), Vec::new());
    let mut questions = answers.questions();
    changes.mark_changed();
    loop {
        let is_here = !servers.borrow().are_away;
        tokio::select! {
            biased;
            () = machine.until(|state| !state.agent_runs) => return,
            () = context.outbox.filled() => unsent.extend(take_reports(&context, &machine, is_here)),
            Ok(()) = changes.changed() => if !servers.borrow().are_away {
                machine.read().note(Fact::Told { stopped: servers.borrow().stopped });
                let set = servers.borrow().set();
                agent.send(Message::Desired(set, session.clone())).await.unwrap();
                questions.mark_changed();
            },
            Some(v1::AgentMessage { body: Some(Body::Want(want)), .. }) = wants.recv(), if is_here => {
                let bodies = servers.borrow().bodies(&want);
                agent.send(Message::Bodies(bodies, session.clone())).await.unwrap();
            }
            Ok(()) = questions.changed(), if is_here => {
                answers.ask(&mut asked);
                asked.iter().for_each(|number| answers.take(servers.borrow().told(*number)));
            }
        }
        if !servers.borrow().are_away {
            for update in unsent.drain(..) {
                servers.send_if_modified(|servers| (servers.take(&update), false).1);
                context.tasks.store.put_acknowledged(&update);
            }
        }
    }
}

fn take_reports(context: &AllocContext, machine: &Machine, arrives: bool) -> Vec<AllocUpdate> {
    let updates = Vec::from_iter(context.outbox.batch().into_iter().map(|(update, _)| update));
    context.outbox.acknowledge(&updates);
    for update in &updates {
        let (alloc, update) = (update.id.0.as_u128() as u64, Box::new(update.clone()));
        machine.read().note(Fact::Report { alloc, update, arrives });
    }
    updates
}
