//! Prepares what an allocation needs before its first task starts: its network and its predecessor's disk.
//!
//! The work runs in the background, so that the allocation can be stopped meanwhile.

use std::future;
use std::sync::Arc;
use std::time::Duration;

use drivers::network::{self, AllocNetwork};
use model::condition::ConditionKind;
use model::job::Directory;
use model::{AllocId, Allocation};
use tokio_util::task::AbortOnDropHandle;
use workdir::AllocDir;

use super::context::AllocContext;
use super::network_turns::NetworkTurns;
use super::record::AllocRecord;
use super::{daemon_ports, disk_migration, sticky_disk};
use crate::clock::now_ns;
use crate::node::disk_watch;
use crate::task::event;
use crate::task::services;

/// The pause between two attempts to get a disk that has files.
const DISK_PAUSE: Duration = Duration::from_secs(2);

pub(super) enum Setup {
    Idle(Attempt),
    UnderWay(AbortOnDropHandle<Result<Prepared, Unprepared>>),
    Done,
    /// No task will start.
    Failed,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Attempt {
    First,
    /// The last one could not get the predecessor's files.
    Again,
    /// An operator has given those up.
    Last,
}

pub(super) struct Prepared {
    pub(super) network: AllocNetwork,
    /// A task event message about the migration of the predecessor's disk from another node.
    pub(super) disk: Option<model::TaskEvent>,
}

pub(super) enum Unprepared {
    /// The node's disk has filled meanwhile, so the setup begins again when there is room.
    Postponed,
    /// The predecessor has left files, and this says why they cannot be had now. The setup begins again.
    AwaitsDisk(String),
    Failed(String),
}

impl Setup {
    /// Starts as `Done` for an allocation that needs no setup, which is the common case.
    /// `has_arrived` means that the servers have just sent it.
    pub(super) fn of(context: &AllocContext, alloc: &Allocation, has_arrived: bool) -> Self {
        if has_arrived && let Err(taken) = daemon_ports::admit(context, alloc) {
            return Setup::refused(taken.to_string());
        }
        let needed =
            network::needed(alloc) || sticky_disk::inherits(alloc) || services::check(alloc).is_err();
        if needed { Setup::Idle(Attempt::First) } else { Setup::Done }
    }

    fn refused(why: String) -> Self {
        Setup::UnderWay(AbortOnDropHandle::new(runtime::task::spawn(async { Err(Unprepared::Failed(why)) })))
    }

    /// True when tasks may start. Begins the preparation if it has not begun.
    /// `fresh` means that no task of the allocation has ever started.
    pub(super) fn ready(
        &mut self,
        context: &Arc<AllocContext>,
        record: &AllocRecord,
        network: &NetworkTurns,
        fresh: bool,
    ) -> bool {
        // The servers may have placed the allocation just before they learned of the refusal.
        if fresh
            && matches!(self, Setup::Idle(_) | Setup::Done)
            && let Some(why) = refusal(context, &record.alloc())
        {
            *self = Setup::refused(why);
        }
        if let Setup::Idle(attempt) = *self {
            let alloc = record.alloc();
            let line = if fresh && sticky_disk::inherits(&alloc) { &record.row().line[..] } else { &[] };
            // Not in the background, where it could still move the data after the allocation has reported its end.
            let elsewhere = sticky_disk::inherit_here(context, &alloc, line);
            let work =
                prepare(Arc::clone(context), network.clone(), alloc, elsewhere, attempt, !record.stopping());
            *self = Setup::UnderWay(AbortOnDropHandle::new(runtime::task::spawn(work)));
        }
        matches!(self, Setup::Done)
    }

    /// Ends the wait for a disk whose files an operator has given up.
    pub(super) fn follow_servers(&mut self, before: &Allocation, after: &Allocation) {
        let is_given_up =
            before.expects_files_in(&Directory::Disk) && !after.expects_files_in(&Directory::Disk);
        if is_given_up && matches!(self, Setup::Idle(_) | Setup::UnderWay(_)) {
            *self = Setup::Idle(Attempt::Last);
        }
    }

    /// Waits for the setup to finish; never returns if none is running. Cancel-safe.
    pub(super) async fn finished(&mut self) -> Result<Prepared, Unprepared> {
        let Setup::UnderWay(work) = self else { return future::pending().await };
        let outcome = work.await.unwrap_or_else(|error| Err(Unprepared::Failed(error.to_string())));
        *self = match outcome {
            Ok(_) => Setup::Done,
            Err(Unprepared::Postponed) => Setup::Idle(Attempt::First),
            Err(Unprepared::AwaitsDisk(_)) => Setup::Idle(Attempt::Again),
            Err(Unprepared::Failed(_)) => Setup::Failed,
        };
        outcome
    }
}

/// Why the node takes no new allocation with these tasks' drivers, if it takes none.
fn refusal(context: &AllocContext, alloc: &Allocation) -> Option<String> {
    let faults = &context.tasks.node.now().faults;
    let why = faults.reason(ConditionKind::ContainersRefused).unwrap_or("the node takes no new containers");
    faults.refuses(alloc.group()?).then(|| why.to_owned())
}

/// `elsewhere` is the result of [`sticky_disk::inherit_here`]. An allocation that is to end may not wait for room.
async fn prepare(
    context: Arc<AllocContext>,
    network: NetworkTurns,
    alloc: Arc<Allocation>,
    elsewhere: Result<Option<AllocId>, String>,
    attempt: Attempt,
    may_wait: bool,
) -> Result<Prepared, Unprepared> {
    let node = &context.tasks.node;
    let waits_for_room = || may_wait && disk_watch::suspect(node, &context.tasks.disk);
    let failed = |hook: &str, why: String| match waits_for_room() {
        true => Unprepared::Postponed,
        false => Unprepared::Failed(format!("failed to setup alloc: pre-run hook {hook:?} failed: {why}")),
    };
    services::check(&alloc).map_err(|why| failed("group_services", why))?;
    let (root, mut disk) = (AllocDir::of(&context.alloc_dir, alloc.id), None);
    if let Some(previous) = elsewhere.map_err(|why| failed("migrate_disk", why))? {
        let expects_files = alloc.expects_files_in(&Directory::Disk);
        let migrates = alloc.group().is_some_and(|group| group.ephemeral_disk.migrate);
        let fetched = match migrates {
            true => disk_migration::fetch(&context, &alloc, previous, &root, attempt == Attempt::First).await,
            false => Err("its directory is not on this node".to_owned()),
        };
        if fetched.is_err() && waits_for_room() {
            return Err(Unprepared::Postponed);
        }
        let has_data = sticky_disk::has_data(&root, &alloc);
        disk = match fetched {
            Ok(message) => {
                sticky_disk::note_fetched(&root);
                Some(event::disk(now_ns(), &message))
            }
            Err(why) if expects_files && !has_data => {
                if attempt == Attempt::Again {
                    tokio::time::sleep(DISK_PAUSE).await;
                }
                return Err(Unprepared::AwaitsDisk(why));
            }
            Err(_) if attempt == Attempt::Last => {
                Some(event::disk(now_ns(), "An operator has given up the files of the previous allocation"))
            }
            Err(_) if !migrates => None,
            Err(why) if !alloc.kept_directories().any(|kept| kept == Directory::Disk) => {
                Some(event::disk(now_ns(), &format!("Started with an empty cache: {why}")))
            }
            Err(why) => {
                log_alloc!(warn, alloc, why, "disk migration failed");
                Some(event::disk_not_fetched(now_ns(), &why, has_data))
            }
        };
    }
    if may_wait {
        super::network_watch::await_plugins(&context, &alloc).await;
    }
    let network = network.provide(alloc).await;
    Ok(Prepared { network: network.map_err(|why| failed("network", why))?, disk })
}
