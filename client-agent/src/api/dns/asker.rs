//! Tells in which namespace the sender of a question is.

use std::sync::{Arc, Weak};
use std::time::Duration;

use runtime::network::LocalSocket;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout, timeout_at};

use super::Route;
use super::lookup::ANSWER_TIMEOUT;
use crate::api::stats::processes;
use crate::node::task_addresses::{HostTask, TaskAddresses};

/// How long a question of an unknown process waits for the drivers to report the tasks that they are starting.
const START_PATIENCE: Duration = Duration::from_secs(1);
/// Searches through `/proc` at a time. Each holds a thread.
const SEARCHES_MAX: usize = 2;

pub(super) struct Askers {
    tasks: Arc<TaskAddresses>,
    searches: Semaphore,
}

impl Askers {
    pub(super) fn new(tasks: Arc<TaskAddresses>) -> Self {
        Askers { tasks, searches: Semaphore::new(SEARCHES_MAX) }
    }

    /// The namespace of the asking task, or `implied` for any other sender. `None` if that is in doubt, because a guess
    /// could send a task of staging to production.
    pub(super) async fn namespace(&self, route: Route, implied: &str) -> Option<String> {
        let (sender, own) = (route.peer.ip().to_canonical(), route.own.ip().to_canonical());
        let found = async {
            if sender.is_loopback() || sender == own {
                self.on_this_machine(route, implied).await
            } else if route.forwards {
                self.tasks.namespace_of(sender).await
            } else {
                self.tasks.namespace_now(sender).or_else(|| Some(implied.to_owned()))
            }
        };
        timeout(ANSWER_TIMEOUT, found).await.ok()?
    }

    async fn on_this_machine(&self, route: Route, implied: &str) -> Option<String> {
        let (mut tasks, deadline) = (self.tasks.host_tasks(), Instant::now() + START_PATIENCE);
        loop {
            // The others get the same response as any sender, so a node with one namespace never searches.
            let differs = |task: &Arc<HostTask>| task.namespace != implied;
            let candidates =
                Vec::from_iter(tasks.borrow_and_update().iter().filter_map(Weak::upgrade).filter(differs));
            let may_be_starting = candidates.iter().any(|task| task.pid.is_none());
            if !candidates.is_empty() {
                let _turn = self.searches.acquire().await.ok()?;
                if let Some(namespace) =
                    runtime::task::spawn_blocking(move || search(route, &candidates)).await.ok()?
                {
                    return Some(namespace);
                }
            }
            if !may_be_starting || !matches!(timeout_at(deadline, tasks.changed()).await, Ok(Ok(()))) {
                return Some(implied.to_owned());
            }
        }
    }
}

/// The namespace of the task that holds the sender's socket.
fn search(route: Route, tasks: &[Arc<HostTask>]) -> Option<String> {
    let look_up = if route.tcp { LocalSocket::of_connection } else { LocalSocket::of_datagram };
    let socket = look_up(route.peer, route.own).ok()??;
    let holds = |main: i32| {
        // The task's supervisor is also the parent of its orphans, and in a container of the commands of `alloc exec`.
        let supervisor = processes::parent(main).filter(|parent| *parent > 1).unwrap_or(main);
        let commands = drivers::exec_process::commands_in_task(main);
        let parents = commands.iter().copied().chain([supervisor]);
        let others =
            parents.flat_map(processes::descendants).map(|process| process.pid).filter(|pid| *pid != main);
        std::iter::once(main)
            .chain(commands.iter().copied())
            .chain(others)
            .any(|pid| socket.is_held_by(pid.unsigned_abs()))
    };
    tasks.iter().find(|task| task.pid.is_some_and(holds)).map(|task| task.namespace.clone())
}
