//! Prepares what an allocation needs before its first task starts: its network and its predecessor's disk.
//!
//! The work runs in the background, so that the allocation can be stopped meanwhile.

use std::future;
use std::sync::Arc;

use drivers::network::{self, AllocNetwork};
use model::condition::ConditionKind;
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

pub(super) enum Setup {
    Idle,
    UnderWay(AbortOnDropHandle<Result<Prepared, Unprepared>>),
    Done,
    /// No task will start.
    Failed,
}

pub(super) struct Prepared {
    pub(super) network: AllocNetwork,
    /// A task event message about the migration of the predecessor's disk from another node.
    pub(super) disk: Option<model::TaskEvent>,
}

pub(super) enum Unprepared {
    /// The node's disk has filled meanwhile, so the setup begins again when there is room.
    Postponed,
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
        if needed { Setup::Idle } else { Setup::Done }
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
            && matches!(self, Setup::Idle | Setup::Done)
            && let Some(why) = refusal(context, &record.alloc())
        {
            *self = Setup::refused(why);
        }
        if matches!(self, Setup::Idle) {
            let alloc = record.alloc();
            let line = if fresh && sticky_disk::inherits(&alloc) { &record.row().line[..] } else { &[] };
            // Not in the background, where it could still move the data after the allocation has reported its end.
            let elsewhere = sticky_disk::inherit_here(context, &alloc, line);
            let work = prepare(Arc::clone(context), network.clone(), alloc, elsewhere, !record.stopping());
            *self = Setup::UnderWay(AbortOnDropHandle::new(runtime::task::spawn(work)));
        }
        matches!(self, Setup::Done)
    }

    /// Waits for the setup to finish; never returns if none is running. Cancel-safe.
    pub(super) async fn finished(&mut self) -> Result<Prepared, Unprepared> {
        let Setup::UnderWay(work) = self else { return future::pending().await };
        let outcome = work.await.unwrap_or_else(|error| Err(Unprepared::Failed(error.to_string())));
        *self = match outcome {
            Ok(_) => Setup::Done,
            Err(Unprepared::Postponed) => Setup::Idle,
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
        let fetched = disk_migration::fetch(&context, &alloc, previous, &root).await;
        if fetched.is_err() && waits_for_room() {
            return Err(Unprepared::Postponed);
        }
        disk = Some(match fetched {
            Ok(message) => {
                sticky_disk::note_fetched(&root);
                event::disk(now_ns(), &message)
            }
            Err(why) => {
                log_alloc!(warn, alloc, why, "disk migration failed");
                event::disk_not_fetched(now_ns(), &why, sticky_disk::has_data(&root, &alloc))
            }
        });
    }
    if may_wait {
        super::network_watch::await_plugins(&context, &alloc).await;
    }
    let network = network.provide(alloc).await;
    Ok(Prepared { network: network.map_err(|why| failed("network", why))?, disk })
}
