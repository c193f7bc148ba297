//! Holds an allocation's network for its tasks: recovers it after an agent restart, makes it again if it is lost, and
//! releases it once at the end.

use std::future;
use std::sync::Arc;
use std::time::Duration;

use drivers::TaskNetwork;
use drivers::network::{self, AllocNetwork};
use model::Allocation;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::task::AbortOnDropHandle;
use workdir::AllocDir;

use super::context::AllocContext;
use super::network_turns::NetworkTurns;
use super::task_set::TaskSet;
use crate::clock::now_ns;
use crate::task::lifecycle::KillReason;
use crate::task::runner::Control;

/// Pause after a failed attempt to make the network again.
const RETRY_PAUSE: Duration = Duration::from_secs(3);
/// After this many failed attempts, an allocation in which no task runs fails.
const FAILURES_MAX: u32 = 5;
/// Time for tasks that have ended with the network to report that, so that their restart policy decides.
const EXIT_GRACE: Duration = Duration::from_secs(2);

const LOST: &str = "The allocation's network was lost, and is made again";

pub(super) struct NetworkLease {
    context: Arc<AllocContext>,
    pub(super) turns: NetworkTurns,
    /// `None` until [`Self::recover`] has finished. Task runners wait for that.
    current: watch::Sender<Option<AllocNetwork>>,
    /// Waits until the network is lost, and then tries once to make it again.
    keeper: Option<AbortOnDropHandle<Result<AllocNetwork, String>>>,
    /// Failed attempts in a row.
    failures: u32,
    /// When to restart the tasks that started before a time, ns since 1970. They are in the lost namespace.
    cut_off: Option<(Instant, i64)>,
    /// The reason that those tasks are given.
    why_cut_off: &'static str,
    released: bool,
}

pub(super) enum Change {
    Provided(Result<AllocNetwork, String>),
    /// Tasks that started before this time, ns since 1970, have no network.
    CutOff(i64),
}

impl NetworkLease {
    pub(super) fn new(context: Arc<AllocContext>, root: AllocDir, alloc: &Allocation) -> Self {
        let current = watch::Sender::new(None);
        NetworkLease {
            turns: NetworkTurns::new(Arc::clone(&context), root, alloc),
            context,
            current,
            keeper: None,
            failures: 0,
            cut_off: None,
            why_cut_off: LOST,
            released: false,
        }
    }

    pub(super) fn current(&self) -> AllocNetwork {
        self.current.borrow().clone().unwrap_or_default()
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Option<AllocNetwork>> {
        self.current.subscribe()
    }

    /// Gives the tasks their network, and watches it from now on.
    pub(super) fn set(&mut self, alloc: Arc<Allocation>, network: AllocNetwork) {
        if self.released {
            return;
        }
        if let TaskNetwork::Shared(shared) = network.task.clone() {
            let context = Arc::clone(&self.context);
            self.provide_after(alloc, async move { context.networks.lost(&shared).await });
        }
        self.current.send_replace(Some(network));
    }

    /// Finds the network of tasks that were started before the agent restarted. Returns false if there is none to find.
    pub(super) async fn recover(&mut self, alloc: Arc<Allocation>, tasks: &TaskSet) -> bool {
        let needed = network::needed(&alloc) && tasks.any_started() && !tasks.all_dead();
        if needed {
            let lookup = self.turns.provide(Arc::clone(&alloc));
            if let Some(found) = self.context.tasks.cancel.run_until_cancelled(lookup).await {
                self.apply(Change::Provided(found), alloc, tasks);
            }
        }
        self.current.send_modify(|current| *current = Some(current.take().unwrap_or_default()));
        needed
    }

    /// Follows an update that has put another port behind the mesh, or taken one from there.
    pub(super) async fn follow_mesh(&self, alloc: &Allocation) {
        self.turns.close_mesh_ports(alloc).await;
    }

    /// Follows ports that have moved to the node's new address. The tasks restart, because they may have bound the old one.
    pub(super) fn readdress(&mut self, alloc: Arc<Allocation>) {
        self.why_cut_off = "The node has a new address";
        if !network::needed(&alloc) {
            self.cut_off = Some((Instant::now() + EXIT_GRACE, now_ns()));
        } else if self.keeper.is_some() {
            let (turns, own) = (self.turns.clone(), Arc::clone(&alloc));
            self.provide_after(alloc, async move { turns.remove(&own).await });
        }
    }

    /// Waits for something to [`Self::apply`]. Cancel-safe.
    pub(super) async fn changed(&mut self) -> Change {
        if let Some((due, before_ns)) = self.cut_off {
            sleep_until(due).await;
            self.cut_off = None;
            return Change::CutOff(before_ns);
        }
        let Some(keeper) = &mut self.keeper else { return future::pending().await };
        let outcome = keeper.await.unwrap_or_else(|error| Err(error.to_string()));
        self.keeper = None;
        Change::Provided(outcome)
    }

    pub(super) fn apply(&mut self, change: Change, alloc: Arc<Allocation>, tasks: &TaskSet) {
        match change {
            Change::Provided(Ok(network)) => {
                if network.is_new || self.current().task != TaskNetwork::Host {
                    log_alloc!(warn, alloc, "the allocation's network was lost, and is made again");
                    self.cut_off = Some((Instant::now() + EXIT_GRACE, now_ns()));
                }
                self.failures = 0;
                self.set(alloc, network);
            }
            Change::Provided(Err(why)) => {
                log_alloc!(warn, alloc, why, "cannot recover the allocation's network");
                self.failures += 1;
                if self.failures >= FAILURES_MAX && !tasks.states().keys().any(|task| tasks.is_up(task)) {
                    let why = format!("the allocation's network was lost, and cannot be made again: {why}");
                    tasks.broadcast(&Control::Kill(KillReason::Unprepared(why)));
                }
                self.provide_after(alloc, sleep(RETRY_PAUSE));
            }
            Change::CutOff(before_ns) => {
                let why = std::mem::replace(&mut self.why_cut_off, LOST);
                for (task, state) in tasks.states() {
                    if state.started_at_ns < before_ns && tasks.is_up(task) {
                        // A task that has ended meanwhile needs no restart.
                        let _ = tasks.restart(task, why.to_owned(), false);
                    }
                }
            }
        }
    }

    fn provide_after(&mut self, alloc: Arc<Allocation>, wait: impl Future<Output = ()> + Send + 'static) {
        let turns = self.turns.clone();
        self.keeper = Some(AbortOnDropHandle::new(runtime::task::spawn(async move {
            wait.await;
            turns.provide(alloc).await
        })));
    }

    /// Removes the network in the background. Only the first call has an effect.
    pub(super) fn release(&mut self, alloc: Arc<Allocation>) {
        if std::mem::replace(&mut self.released, true) || !network::needed(&alloc) {
            return;
        }
        (self.keeper, self.cut_off) = (None, None);
        self.current.send_replace(Some(AllocNetwork::default()));
        let turns = self.turns.clone();
        runtime::task::spawn(async move { turns.remove_for_good(&alloc).await });
    }

    /// Waits until [`Self::release`] has done its work. Returns false if the agent ends first.
    pub(super) async fn until_gone(&self) -> bool {
        let mut is_gone = self.turns.is_gone();
        if !self.released || *is_gone.borrow() {
            return true;
        }
        let gone = async { is_gone.wait_for(|is_gone| *is_gone).await.is_ok() };
        self.context.tasks.cancel.run_until_cancelled(gone).await.is_some()
    }
}
