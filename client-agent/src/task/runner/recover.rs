//! Brings a task's row in line with what its driver finds, before anything else happens to the task.

use std::sync::Arc;

use drivers::{Driver, Recovered, TaskHandle, supervised};
use model::EventKind;
use model::injected_faults::{self, Bug};
use supervisor::ExitResult;

use super::{Control, RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::node::store::task_row::Phase;
use crate::task::event;
use crate::task::given_files::GivenFiles;
use crate::task::hook::directories::open_to_user;
use crate::task::interpolate::Budget;
use crate::task::scope::Scope;
use crate::task::templates::Site;

impl TaskRunner {
    /// Its report tells the allocation runner that the task's state can be trusted.
    pub(super) async fn recover(&mut self) -> Result<(), RunnerCancelled> {
        self.make_up_given_files();
        let stored = self.row.clone();
        let ended = match self.driver() {
            Some(driver) => self.find_process(driver.as_ref()).await,
            None if self.may_run_unseen() => return self.await_driver().await,
            None => None,
        };
        if self.row.phase == Phase::Running && self.handle.is_none() {
            // Its directory is gone, or its driver keeps no record.
            self.note_exit(&ExitResult {
                exit_code: 1,
                message: "the task was lost".into(),
                ..Default::default()
            });
        }
        if self.row_may_be_old || self.row.phase == Phase::Pending && stored.phase != Phase::Pending {
            self.row.secrets_lost = self.row.furnished && self.handle.is_none();
            self.row.start_anew(now_ns());
        }
        if self.row == stored {
            self.report().await?
        } else {
            self.save().await?
        }
        if let Some(handle) = ended {
            self.acknowledge(handle).await;
        }
        Ok(())
    }

    /// An agent of release 0.6 has kept no such note, and a power cut may have lost it.
    fn make_up_given_files(&self) {
        let is_due =
            self.row.furnished && self.alloc.borrow().has_lasting_disk() && self.dirs.open_control().is_ok();
        if let Some(driver) = self.driver().filter(|_| is_due && GivenFiles::read(&self.dirs).is_none()) {
            let site = self.site(self.row.generation);
            let scope = Scope::before_templates(
                &self.context.inputs,
                &site,
                driver.abilities().root,
                &Budget::default(),
            );
            GivenFiles::make_up(&site, &Site::of(&site, scope, &self.context.node));
        }
    }

    fn may_run_unseen(&self) -> bool {
        self.row.may_have_process() && !supervised::has_rebooted(&self.dirs.control, self.row.generation)
    }

    /// Only the next agent can have the driver. Until then the task keeps its state, and so its resources. A kill is stored
    /// for that agent to carry out.
    async fn await_driver(&mut self) -> Result<(), RunnerCancelled> {
        let driver = self.task().driver;
        log!(error, self, driver, "the task may still run, but its driver is off");
        self.counted = None;
        self.hold_cores();
        let text = format!(
            "The driver {driver} is off, so it is unknown whether the task runs. Turn the driver on again"
        );
        self.note(event::told(EventKind::Driver, now_ns(), &text)).await?;
        loop {
            if let Control::Kill(reason) = self.control.recv().await.ok_or(RunnerCancelled)? {
                self.row.kill(&reason, self.kill_timeout_ns(), now_ns());
                self.save().await?;
            }
        }
    }

    /// Returns the handle of a process whose end is now in the row. The driver is asked even if no start is recorded,
    /// because the store may have lost it.
    async fn find_process(&mut self, driver: &dyn Driver) -> Option<Arc<dyn TaskHandle>> {
        if injected_faults::is_active(Bug::DoubleStart) && self.row.phase == Phase::Running {
            // The injected fault: ignore the previous supervisor's records.
            let _ = self.dirs.alloc.open_control().and_then(|control| control.remove_all(&self.role.name));
            let _ = self.dirs.make_plain();
            self.row.rebooted(self.row.generation, now_ns());
            return None;
        }
        let is_open = self.row.may_have_process();
        let (known, config) = (self.row.generation, self.config(driver));
        match driver.recover(config).await {
            Recovered::Rebooted { generation } if is_open || generation > known => {
                self.row.rebooted(generation, now_ns());
                None
            }
            Recovered::Attached { handle, generation, started_at_ns, has_ended }
                if is_open || generation > known =>
            {
                log!(info, self, generation, pid = handle.pid(), "reattached to task");
                // An earlier release left the allocation open to every user, and this agent has just closed it.
                if let Err(error) = open_to_user(&self.config(driver), driver.abilities().root) {
                    log!(warn, self, %error, "cannot open the directories to the task's user");
                }
                self.row.address = handle.address().or(self.row.address.take());
                if self.row.phase != Phase::Running || generation > known {
                    self.row.adopt(generation, started_at_ns.saturating_add(crate::clock::correction_ns()));
                }
                if has_ended {
                    self.note_exit(&handle.wait().await);
                    return Some(handle);
                }
                self.handle = Some(handle);
                None
            }
            // The exit is stored, but the supervisor may still be waiting for the acknowledgement.
            Recovered::Attached { handle, .. } => Some(handle),
            Recovered::Rebooted { .. } | Recovered::NotStarted => None,
        }
    }

    /// Lets the driver discard an exit once the row has it. A stop does not wait for a full disk.
    pub(super) async fn acknowledge(&self, handle: Arc<dyn TaskHandle>) {
        if self.context.store.trouble().borrow().is_none() {
            handle.acknowledge().await;
            return log!(trace, self, "exit acknowledged");
        }
        let store = self.context.store.clone();
        runtime::task::spawn(self.context.cancel.clone().run_until_cancelled_owned(async move {
            store.until_flushed().await;
            handle.acknowledge().await;
        }));
    }
}
