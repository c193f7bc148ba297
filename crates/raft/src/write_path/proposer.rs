//! Gathers commands into log entries.
//!
//! One entry is in flight at a time, and the commands that arrive meanwhile share the next. Nothing is forwarded or
//! retried: the caller learns that its command was applied, was not, or has an unknown outcome.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use disk::host;
use openraft::error::ClientWriteError;
use openraft::raft::ClientWriteResult;
use state::Envelope;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tracing::Instrument;

use crate::proposal::{Committed, ProposeError};
use crate::type_config::{RaftCore, TypeConfig, is_leader};
use crate::write_path::batch::Batch;
use crate::write_path::waiters::{Answer, Waiters, refuse};

/// Commands per entry.
const ENTRY_COMMANDS: usize = 256;
/// Bytes per entry, except for a single larger command.
const ENTRY_BYTES: usize = 1 << 20;
/// The largest command.
const COMMAND_BYTES: usize = 8 << 20;
/// Bytes that may wait.
const QUEUE_BYTES: usize = 64 << 20;
/// Entries under way.
const IN_FLIGHT: usize = 1;
/// How long a background command waits to share an entry with a client's command.
const LINGER: Duration = Duration::from_millis(2);

struct Proposal {
    envelope: Envelope,
    /// The encoded envelope.
    bytes: Vec<u8>,
    answer: Answer,
}

impl Proposal {
    /// Whether the command may wait for [`LINGER`].
    fn is_background(&self) -> bool {
        self.envelope.command.is_background()
    }
}

/// The queue of commands to propose.
pub(crate) struct Proposer {
    queue: mpsc::Sender<Proposal>,
    waiting_bytes: Arc<AtomicUsize>,
    timeout: Duration,
}

impl Proposer {
    /// Starts the task that gathers.
    pub(crate) fn start(
        core: RaftCore,
        queue_commands: usize,
        timeout: Duration,
    ) -> (Proposer, tokio::task::JoinHandle<()>) {
        let (queue, proposals) = mpsc::channel(queue_commands.max(1));
        let waiting_bytes = Arc::new(AtomicUsize::new(0));
        let gatherer = Gatherer {
            core,
            proposals,
            waiting_bytes: Arc::clone(&waiting_bytes),
            in_flight: Arc::new(Semaphore::new(IN_FLIGHT)),
            timeout,
            carried: None,
        };
        let task = host::spawn(gatherer.run());
        (Proposer { queue, waiting_bytes, timeout }, task)
    }

    /// How many commands wait.
    pub(crate) fn waiting(&self) -> usize {
        self.queue.max_capacity() - self.queue.capacity()
    }

    /// Proposes a command and waits until it is applied here.
    pub(crate) async fn propose(&self, envelope: Envelope) -> Result<Committed, ProposeError> {
        let span = tracing::info_span!("raft.propose", index = tracing::field::Empty);
        let recorded = span.clone();
        async move {
            let bytes = envelope.encode();
            let size = bytes.len();
            if size > COMMAND_BYTES {
                return Err(ProposeError::TooLarge { bytes: size });
            }
            let waiting = self.waiting_bytes.fetch_add(size, Ordering::AcqRel) + size;
            let (answer, outcome) = oneshot::channel();
            let sent = if waiting > QUEUE_BYTES {
                Err(ProposeError::Full)
            } else {
                self.queue.try_send(Proposal { envelope, bytes, answer }).map_err(|error| match error {
                    mpsc::error::TrySendError::Full(_) => ProposeError::Full,
                    mpsc::error::TrySendError::Closed(_) => ProposeError::Stopped,
                })
            };
            if let Err(error) = sent {
                self.waiting_bytes.fetch_sub(size, Ordering::AcqRel);
                return Err(error);
            }
            let answered = tokio::time::timeout(self.timeout, outcome).await;
            let committed = match answered {
                Ok(Ok(result)) => result?,
                Ok(Err(_closed)) => return Err(ProposeError::Unknown("the server is stopping".into())),
                Err(_elapsed) => return Err(ProposeError::Unknown("not committed in time".into())),
            };
            recorded.record("index", committed.index);
            Ok(committed)
        }
        .instrument(span)
        .await
    }
}

struct Gatherer {
    core: RaftCore,
    proposals: mpsc::Receiver<Proposal>,
    waiting_bytes: Arc<AtomicUsize>,
    in_flight: Arc<Semaphore>,
    timeout: Duration,
    /// Taken from the queue, but too large for the entry before.
    carried: Option<Proposal>,
}

impl Gatherer {
    async fn run(mut self) {
        loop {
            let Some(permit) = self.permit().await else { return };
            let Some(group) = self.gather().await else { return };
            if !is_leader(&self.core) {
                refuse(group.into_iter().map(|proposal| proposal.answer), &ProposeError::NotLeader);
                continue;
            }
            let mut batch = Batch::join(group.iter().map(|proposal| proposal.bytes.as_slice()));
            let (commands, answers) =
                group.into_iter().map(|proposal| (proposal.envelope, proposal.answer)).unzip();
            debug_assert_eq!(
                batch.commands().ok().as_ref(),
                Some(&commands),
                "followers must decode the same commands"
            );
            let group = Arc::new(Waiters::new(commands, answers, permit));
            batch.group = Some(Arc::clone(&group));
            match self.core.client_write_ff(batch).await {
                Ok(result) => {
                    host::spawn(settle(result, group, self.timeout));
                }
                Err(_fatal) => group.refuse(&ProposeError::Stopped),
            }
        }
    }

    /// Waits until another entry may be in flight. Refuses the queued commands if the leadership is lost meanwhile.
    async fn permit(&mut self) -> Option<OwnedSemaphorePermit> {
        let mut server = self.core.server_metrics();
        loop {
            tokio::select! {
                biased;
                permit = Arc::clone(&self.in_flight).acquire_owned() => return permit.ok(),
                changed = server.changed() => {
                    changed.ok()?;
                    if !is_leader(&self.core) {
                        let mut group: Vec<Proposal> = self.carried.take().into_iter().collect();
                        while let Some(proposal) = self.next_waiting() {
                            group.push(proposal);
                        }
                        refuse(group.into_iter().map(|proposal| proposal.answer), &ProposeError::NotLeader);
                    }
                }
            }
        }
    }

    /// Waits for a command and adds the others that are queued. Returns `None` when the server stops.
    async fn gather(&mut self) -> Option<Vec<Proposal>> {
        let first = match self.carried.take() {
            Some(carried) => carried,
            None => {
                let first = self.proposals.recv().await?;
                self.waiting_bytes.fetch_sub(first.bytes.len(), Ordering::AcqRel);
                first
            }
        };
        let mut bytes = first.bytes.len();
        let background = first.is_background();
        let mut group = vec![first];
        if background {
            self.linger(&mut group, &mut bytes).await;
        }
        // A command that did not fit goes first in the next entry, which keeps the order.
        while self.carried.is_none() && group.len() < ENTRY_COMMANDS {
            let Some(proposal) = self.next_waiting() else {
                break;
            };
            // The caller timed out with "outcome unknown", so the command may be dropped.
            if proposal.answer.is_closed() {
                continue;
            }
            if bytes + proposal.bytes.len() > ENTRY_BYTES {
                self.carried = Some(proposal);
                break;
            }
            bytes += proposal.bytes.len();
            group.push(proposal);
        }
        Some(group)
    }

    /// Waits briefly for a client's command. A separate entry for background commands would make the next client wait
    /// for two syncs.
    async fn linger(&mut self, group: &mut Vec<Proposal>, bytes: &mut usize) {
        let deadline = tokio::time::Instant::now() + LINGER;
        while group.len() < ENTRY_COMMANDS {
            let Ok(Some(proposal)) = tokio::time::timeout_at(deadline, self.proposals.recv()).await else {
                return;
            };
            self.waiting_bytes.fetch_sub(proposal.bytes.len(), Ordering::AcqRel);
            if *bytes + proposal.bytes.len() > ENTRY_BYTES {
                self.carried = Some(proposal);
                return;
            }
            *bytes += proposal.bytes.len();
            let background = proposal.is_background();
            group.push(proposal);
            if !background {
                return;
            }
        }
    }

    fn next_waiting(&mut self) -> Option<Proposal> {
        let proposal = self.proposals.try_recv().ok()?;
        self.waiting_bytes.fetch_sub(proposal.bytes.len(), Ordering::AcqRel);
        Some(proposal)
    }
}

/// Answers the callers from openraft's result, unless the apply has answered them.
async fn settle(
    result: oneshot::Receiver<ClientWriteResult<TypeConfig>>,
    group: Arc<Waiters>,
    timeout: Duration,
) {
    let result = tokio::time::timeout(timeout, result).await;
    // An entry that reached this server's log may have reached others and may come back with a later
    // leader; only one that never did is certain not to happen.
    let uncertain = |why: &str, certain: ProposeError| {
        if group.appended() { ProposeError::Unknown(why.into()) } else { certain }
    };
    let error = match result {
        Ok(Ok(Ok(response))) => return group.applied(response.data),
        Ok(Ok(Err(ClientWriteError::ForwardToLeader(_)))) => {
            uncertain("leadership was lost before it was committed", ProposeError::NotLeader)
        }
        Ok(Ok(Err(ClientWriteError::ChangeMembershipError(error)))) => {
            ProposeError::Unknown(error.to_string())
        }
        Ok(Err(_dropped)) => uncertain("the server is stopping", ProposeError::Stopped),
        Err(_elapsed) => ProposeError::Unknown("not committed in time".into()),
    };
    group.refuse(&error);
}
