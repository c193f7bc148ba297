//! The event loop of one allocation, from its arrival to its removal.
//!
//! While the disk works, it reports only flushed state. It keeps the allocation's record for as long as the servers list it.

mod commands;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::{AllocId, AllocUpdate, Allocation};
use tokio::sync::{mpsc, oneshot};
use tokio_util::task::TaskTracker;
use workdir::AllocDir;

use super::command::AllocCommand;
use super::context::AllocContext;
use super::files_watch::FilesWatch;
use super::health_tracker::HealthTracker;
use super::max_run_duration;
use super::network_lease::NetworkLease;
use super::port_gate::PortGate;
use super::record::AllocRecord;
use super::rolling_restart::RollingRestart;
use super::service_registrations::ServiceRegistrations;
use super::setup::{Prepared, Setup, Unprepared};
use super::status_reporter::StatusReporter;
use super::sticky_disk;
use super::stop_after_disconnect::DisconnectTimer;
use super::task_order::{Order, decide, ends};
use super::task_set::TaskSet;
use super::volume_lease::VolumeLease;
use super::wait_for_predecessors::Predecessors;
use super::withdrawal::{self, GroupServices, Withdrawal};
use crate::alloc::checks::Checks;
use crate::alloc::registry::Listing;
use crate::clock::now_ns;
use crate::node::store::rows::AllocRow;
use crate::node::store::task_row::TaskRow;
use crate::task::halt::Halt;
use crate::task::lifecycle::KillReason;
use crate::task::role::TaskRole;
use crate::task::runner::{Control, Report, TaskRunner};

/// Capacity of the command, control and report channels.
const QUEUE_MAX: usize = 64;
/// Longest sleep between two steps.
const SLEEP_MAX: Duration = Duration::from_secs(3600);

/// What is known about an allocation when its runner begins.
#[derive(Default)]
pub(crate) struct SavedState {
    /// The servers have just sent the allocation.
    pub(crate) is_confirmed: bool,
    /// Its `alloc` field is ignored.
    pub(crate) row: AllocRow,
    pub(crate) tasks: BTreeMap<String, TaskRow>,
    pub(crate) acknowledged: Option<AllocUpdate>,
}

/// Starts the runner for an allocation whose job is attached, and returns its command channel. The runner sends the
/// allocation's id to `removed` after it has deleted the allocation.
pub(crate) fn begin(
    context: &Arc<AllocContext>,
    tracker: &TaskTracker,
    alloc: Allocation,
    saved: SavedState,
    removed: mpsc::Sender<AllocId>,
) -> mpsc::Sender<AllocCommand> {
    let (command_sender, commands) = mpsc::channel(QUEUE_MAX);
    let (report_sender, reports) = mpsc::channel(QUEUE_MAX);
    let (id, root) = (alloc.id, AllocDir::of(&context.alloc_dir, alloc.id));
    let checks = Checks::new(&command_sender, context.script_targets(id));
    let mut row = saved.row;
    if row.line.is_empty() && !alloc.previous_allocation.is_nil() {
        row.line.push(alloc.previous_allocation);
    }
    let mut runner = AllocRunner {
        context: Arc::clone(context),
        status: StatusReporter::new(Arc::clone(&context.outbox), &alloc, saved.acknowledged),
        predecessors: Predecessors::of(&alloc, &row.line, &context.registry, &context.tasks.node.now()),
        halt: context.tasks.halts.of(&alloc),
        setup: Setup::of(context, &alloc, saved.is_confirmed),
        volumes: VolumeLease::new(&context.tasks.inputs.csi.mounts, &alloc, &root),
        network: NetworkLease::new(Arc::clone(context), root.clone(), &alloc),
        record: AllocRecord::new(&context.tasks, alloc, row),
        withdrawal: Withdrawal::default(),
        gate: PortGate::default(),
        files: FilesWatch::new(),
        mesh: Default::default(),
        tasks: TaskSet::new(reports),
        health: HealthTracker::new(checks.results()),
        rolling: RollingRestart::new(checks.results()),
        services: ServiceRegistrations::new(
            Arc::clone(&context.tasks),
            Arc::clone(&context.consul),
            root.clone(),
            checks,
        ),
        disconnect: DisconnectTimer::new(context.contact.clone()),
        root,
        shutdown: None,
    };
    context.consul.set_alive(id, true);
    runner.spawn_tasks(tracker, saved.tasks, &report_sender);
    if saved.is_confirmed {
        runner.record.confirm();
    }
    runner.volumes.end_with(&runner.tasks);
    runner.files.skip_if_over(&runner.record, &runner.tasks);
    if !runner.record.row().collected {
        let listing = Listing {
            root: runner.root.clone(),
            tasks: runner.tasks.roles().iter().map(|role| role.name.clone()).collect(),
            alloc: runner.record.subscribe(),
            network: runner.network.subscribe(),
            is_network_gone: runner.network.turns.is_gone(),
            had_ended: runner.tasks.all_dead(),
            update: runner.status.subscribe(),
            checks: runner.services.check_results(),
            commands: command_sender.clone(),
        };
        context.registry.put(id, listing);
    }
    tracker.spawn(runtime::task::vital("alloc-runner", runner.run(commands, removed)));
    command_sender
}

struct AllocRunner {
    context: Arc<AllocContext>,
    root: AllocDir,
    record: AllocRecord,
    tasks: TaskSet,
    predecessors: Predecessors,
    setup: Setup,
    network: NetworkLease,
    volumes: VolumeLease,
    services: ServiceRegistrations,
    withdrawal: Withdrawal,
    gate: PortGate,
    files: FilesWatch,
    mesh: super::mesh_member::MeshMember,
    health: HealthTracker,
    rolling: RollingRestart,
    disconnect: DisconnectTimer,
    status: StatusReporter,
    halt: Halt,
    /// Set while the agent is shutting down and waits for the tasks to be killed.
    shutdown: Option<oneshot::Sender<()>>,
}

impl AllocRunner {
    fn spawn_tasks(
        &mut self,
        tracker: &TaskTracker,
        mut saved: BTreeMap<String, TaskRow>,
        reports: &mpsc::Sender<Report>,
    ) {
        let alloc = self.record.alloc();
        if !self.record.row().collected
            && let Err(error) =
                self.root.make().and_then(|()| self.root.open_logs_to(self.context.task_log_group))
        {
            // Without the directory, the tasks fail to create theirs next, and report that.
            log_alloc!(warn, alloc, %error, "cannot create the allocation directory");
        }
        if !self.record.row().collected {
            self.context.ship_logs_of(&alloc, &self.root, &saved);
        }
        let tasks = alloc.group().map(|group| group.tasks.as_slice()).unwrap_or_default();
        for task in tasks.iter().filter(|task| workdir::valid_task_name(&task.name)) {
            let role = TaskRole::of(task);
            let row = saved.remove(&task.name).unwrap_or_else(|| {
                if !task.log_config.disabled && !self.record.row().collected {
                    // A reader would take the error about a missing file for output. A failure shows at the start.
                    let _ = self.root.task(&task.name).make_logs();
                }
                let mut fresh = TaskRow::default();
                fresh.received(now_ns());
                fresh
            });
            let (sender, control) = mpsc::channel(QUEUE_MAX);
            self.tasks.add(role.clone(), Report::of(&task.name, &row), sender);
            let runner = TaskRunner {
                context: Arc::clone(&self.context.tasks),
                alloc: self.record.subscribe(),
                network: self.network.subscribe(),
                halt: self.halt.clone(),
                counted: row.may_have_process().then(|| self.halt.count_process()),
                role,
                row,
                row_may_be_old: !self.record.is_confirmed(),
                confirmed: self.record.confirmation(),
                control,
                reports: reports.clone(),
                dirs: self.root.task(&task.name),
                handle: None,
                hold: None,
                started_on: None,
                templates: None,
                unmounts_since: None,
                handover: None,
                vault: None,
                api: None,
                api_port: None,
                host_task: None,
                plugin: None,
                trace: self.status.traceparent().unwrap_or(&alloc.trace).to_owned(),
            };
            tracker.spawn(runtime::task::vital("task-runner", runner.run()));
        }
    }

    async fn run(mut self, mut commands: mpsc::Receiver<AllocCommand>, removed: mpsc::Sender<AllocId>) {
        self.record.save().await;
        if !super::guard::covers(&self.context, &self.record.alloc()).await {
            return;
        }
        if self.network.recover(self.record.alloc(), &self.tasks).await {
            self.setup = Setup::Done;
        }
        loop {
            let has_trouble = self.has_trouble();
            let withholds_end = self.withholds_end();
            let mut sleep = self.step().await;
            if self.has_ended() {
                if let Some(done) = self.shutdown.take() {
                    // No later agent would remove the network.
                    self.network.until_gone().await;
                    // The agent may have timed out waiting.
                    let _ = done.send(());
                    return;
                }
                if self.record.row().forget {
                    if self.context.has_shipped(self.record.row().alloc.id) {
                        return self.remove(&removed).await;
                    }
                    sleep = super::log_shipping::POLL;
                }
            }
            tokio::select! {
                () = self.context.tasks.cancel.cancelled() => return,
                command = commands.recv() => match command {
                    Some(command) => self.handle(command).await,
                    None => return,
                },
                open = self.tasks.receive_reports() => if !open { return },
                () = self.halt.begun(), if self.record.is_confirmed() => {}
                () = self.health.checks_changed() => {}
                () = self.predecessors.wait() => {}
                () = self.context.tasks.node.until_sound(), if has_trouble => {}
                () = self.context.tasks.node.until_admitted(), if withholds_end => {}
                result = self.setup.finished() => self.finish_setup(result),
                change = self.network.changed() => self.network.apply(change, self.record.alloc(), &self.tasks),
                () = self.volumes.changed() => {}
                () = self.files.looked() => {}
                Ok(()) = self.disconnect.changed() => {}
                () = tokio::time::sleep(sleep) => {}
            }
        }
    }

    /// Brings every part up to date. Returns the time until the earliest timer expires.
    async fn step(&mut self) -> Duration {
        let halts = self.follow_halt().await;
        let run_timer = max_run_duration::enforce(&mut self.record, &self.tasks).await;
        let disconnect_timer = self.disconnect.enforce(&mut self.record).await;
        let alloc = self.record.alloc();
        let shutdown = self.shutdown.as_ref().map(|_| KillReason::Shutdown);
        self.volumes.update(&mut self.tasks, self.record.kill_reason().or(shutdown));
        self.gate.close_unless_up(&alloc, &self.context.tasks.node.now(), &self.tasks).await;
        if self.shutdown.is_none() {
            for (task, order) in decide(self.tasks.roles(), self.tasks.states(), self.record.kill_reason()) {
                let is_refused =
                    self.record.row().may_have_ended || order == Order::Start && self.ends_without_data();
                let order = if is_refused { Order::Kill(KillReason::Stopped) } else { order };
                if order != Order::Start || self.ready_to_start() {
                    self.tasks.order(&task, order);
                }
            }
        }
        let stopping = self.record.stopping() || self.shutdown.is_some() || halts;
        let mut of_group = self.withdrawal.of_group(&self.record, &self.tasks, self.ends());
        let services = self.services.update(&alloc, &self.tasks, &self.network, stopping, &mut of_group);
        let gate_timer = self.gate.open_if_ready(&alloc, &self.tasks, &self.services.check_results());
        let is_withdrawn = of_group != GroupServices::Offered;
        self.mesh.update(&self.context.tasks, &alloc, &self.root, is_withdrawn, self.tasks.all_dead());
        if !is_withdrawn {
            withdrawal::end(&mut self.record).await;
        }
        let health_timer =
            if halts { None } else { self.health.evaluate(&mut self.record, &self.tasks).await };
        let turn_timer = match self.shutdown {
            None if !halts => self.rolling.advance(&mut self.record, &self.tasks).await,
            _ => None,
        };
        let files_timer = self.files.update(&self.context, &mut self.record, &self.tasks).await;
        self.status.report(
            self.record.row(),
            &self.tasks,
            services,
            &self.network.current().ip,
            self.why_not_ended(),
            halts,
        );
        let signal_timer = self
            .withdrawal
            .advance(&mut self.record, &self.tasks, is_withdrawn, self.shutdown.is_some())
            .await;
        self.context.ship_events_of(alloc.id, self.tasks.states());
        self.context.consul.set_alive(alloc.id, !self.tasks.all_dead());
        if self.tasks.all_dead() {
            self.network.release(alloc);
            // Many allocations end long before the servers drop them, so idle runners would pile up.
            if self.volumes.is_released() && !self.health.needs_task_runners(&self.record) {
                self.tasks.release_runners();
            }
        }
        [run_timer, disconnect_timer, health_timer, turn_timer, signal_timer, gate_timer, files_timer]
            .into_iter()
            .flatten()
            .fold(SLEEP_MAX, Duration::min)
    }

    /// Returns true if the machine shuts down. From then on no task starts, as after the boot.
    async fn follow_halt(&mut self) -> bool {
        if !self.halt.has_begun() {
            return false;
        }
        if self.record.is_confirmed() {
            self.record.doubt().await;
        }
        self.tasks.end_in_order();
        true
    }

    fn ends(&self) -> bool {
        self.halt.has_begun() || ends(self.tasks.roles(), self.tasks.states(), self.record.kill_reason())
    }

    fn has_ended(&self) -> bool {
        self.tasks.all_dead() && self.volumes.is_released()
    }

    /// What keeps the allocation from being reported as ended once its tasks have.
    fn why_not_ended(&self) -> Option<&'static str> {
        if !self.volumes.is_released() {
            return Some("Tasks have ended, and volumes are being unmounted");
        }
        self.withholds_end()
            .then_some("Tasks may still run on the node's former machine; see `drover node admit`")
    }

    fn withholds_end(&self) -> bool {
        let alloc = self.record.alloc();
        alloc.occupies() && self.context.tasks.node.now().withholds_end(&alloc)
    }

    fn has_trouble(&self) -> bool {
        self.context.tasks.node.now().faults.cannot_write().is_some()
    }

    /// True if it was stopped before it got its predecessor's disk. A poststop task would then wait for that disk, and
    /// if it began without, the allocation would pass for the disk's owner. The same holds for another group's data.
    fn ends_without_data(&self) -> bool {
        let lacks_disk = || !matches!(self.setup, Setup::Done) && sticky_disk::inherits(&self.record.alloc());
        self.record.stopping()
            && !self.tasks.any_started()
            && (lacks_disk() || self.predecessors.awaits_other_group())
    }

    fn ready_to_start(&mut self) -> bool {
        // The setup would fail on a full disk. An allocation that ends must not wait for room, though.
        let waits_for_disk =
            matches!(self.setup, Setup::Idle(_)) && self.has_trouble() && !self.record.stopping();
        self.record.is_confirmed()
            && self.tasks.are_recovered()
            && !self.tasks.has_old_processes()
            && self.predecessors.all_ended()
            && !waits_for_disk
            && self.setup.ready(&self.context, &self.record, &self.network.turns, !self.tasks.any_started())
    }

    fn finish_setup(&mut self, result: Result<Prepared, Unprepared>) {
        match result {
            Ok(Prepared { network, disk }) => {
                self.network.set(self.record.alloc(), network);
                if let Some(event) = disk {
                    self.tasks.broadcast(&Control::Note(event));
                }
            }
            Err(Unprepared::Postponed) => {}
            Err(Unprepared::AwaitsDisk(why)) => {
                let event = crate::task::event::disk_awaited(now_ns(), &why);
                let mut told = self.tasks.states().values().filter_map(model::TaskState::awaited_disk);
                if !told.any(|told| told.display_message == event.display_message) {
                    log_alloc!(
                        warn,
                        self.record.alloc(),
                        why,
                        "the allocation waits for its predecessor's disk"
                    );
                    self.tasks.broadcast(&Control::Note(event));
                }
            }
            Err(Unprepared::Failed(why)) => {
                log_alloc!(warn, self.record.alloc(), why, "allocation setup failed");
                self.tasks.broadcast(&Control::Kill(KillReason::Unprepared(why)));
            }
        }
    }

    /// Garbage-collects the files of a terminal allocation. Its record stays.
    async fn collect(&mut self) -> Result<(), String> {
        if !self.has_ended() || !self.network.until_gone().await {
            return Err("No such allocation on client, or allocation not eligible for GC".to_owned());
        }
        self.record.mark_collected().await;
        self.context.unlist(self.record.row().alloc.id);
        self.remove_directory().await
    }

    /// Deletes the files and the record.
    async fn remove(&self, removed: &mpsc::Sender<AllocId>) {
        // Until then a new allocation with the same ports has to find this one.
        if !self.network.until_gone().await {
            return;
        }
        let alloc = self.record.alloc();
        // What stays is logged, and removed later.
        let _ = self.remove_directory().await;
        self.context.tasks.store.remove_alloc(alloc.id);
        self.context.unlist(alloc.id);
        self.context.outbox.remove(alloc.id);
        // The receiver closes only when the agent shuts down.
        let _ = removed.send(alloc.id).await;
        log_alloc!(info, alloc, "allocation removed");
    }

    async fn remove_directory(&self) -> Result<(), String> {
        let (alloc, root) = (self.record.alloc(), self.root.clone());
        // Supervisors that still wait for an acknowledgement keep the directory in use.
        self.context.tasks.drivers.end_all(alloc.id, &root).await;
        log_alloc!(trace, alloc, "driver resources released");
        super::removal::remove_directory(&self.context, alloc.id).await
    }
}
