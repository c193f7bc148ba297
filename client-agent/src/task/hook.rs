//! The hooks that run before each start of a task, in a fixed order, one file each.
//!
//! Hooks leave their results on disk, and `config.rs` rebuilds the driver's configuration from them, so an agent
//! restart loses nothing. A running hook is cancelled when the task is killed.

pub(crate) mod artifacts;
mod consul;
mod csi_plugin;
pub(crate) mod directories;
mod identity;
mod mesh;
mod payload;
mod secrets;
mod templates;
mod validation;
mod vault;
mod volumes;

use std::sync::Arc;

use drivers::{Driver, Progress, StartFailure, TaskConfig};
use model::TaskEvent;

use super::config::{TaskSite, task_config_within};
use super::context::TaskContext;
use super::given_files::GivenFiles;
use super::interpolate::Budget;
use super::scope::Scope;
use super::{event, identities, short_names};
use crate::clock::now_ns;
use crate::task::templates::{Site, Templates};
use crate::task::vault_token::Token;

/// Why a task cannot be started now.
#[derive(Debug)]
pub(crate) struct HookFailure {
    /// The task event that describes the failure.
    pub(crate) event: Box<TaskEvent>,
    /// The next attempt may succeed.
    pub(crate) recoverable: bool,
    /// The task fails regardless of its restart policy.
    pub(crate) ends: bool,
}

impl HookFailure {
    pub(crate) fn permanent(event: TaskEvent) -> Self {
        HookFailure { event: Box::new(event), recoverable: false, ends: false }
    }

    pub(crate) fn retriable(event: TaskEvent) -> Self {
        HookFailure { event: Box::new(event), recoverable: true, ends: false }
    }

    /// A failure that ends the task.
    pub(crate) fn end(event: TaskEvent) -> Self {
        HookFailure { event: Box::new(event), recoverable: false, ends: true }
    }

    /// A failure whose message is prefixed with the hook's name.
    pub(crate) fn of_step(step: &str, why: &str) -> Self {
        Self::permanent(event::hook_failed(now_ns(), &format!("{step}: {why}")))
    }
}

impl From<StartFailure> for HookFailure {
    fn from(failure: StartFailure) -> Self {
        let event = event::driver_failure(now_ns(), &failure.message);
        HookFailure { event: Box::new(event), recoverable: failure.recoverable, ends: false }
    }
}

/// A task that is about to be started.
pub(crate) struct Preparation {
    pub(crate) context: Arc<TaskContext>,
    pub(crate) site: TaskSite,
    /// This is the task's first start.
    pub(crate) first: bool,
    /// All hooks have succeeded before, so their results can stand in for a source that does not answer.
    pub(crate) again: bool,
    /// The once-per-allocation hooks (payload, artifacts) have already run.
    pub(crate) furnished: bool,
    /// What they have put into `secrets` may be gone.
    pub(crate) secrets_lost: bool,
    pub(crate) vault: Option<Arc<Token>>,
    /// Receives task events during the preparation.
    pub(crate) progress: Progress,
}

impl Preparation {
    /// Runs all hooks. Returns the templates if all were rendered; they stay subscribed to their data.
    pub(crate) async fn carry_out(self) -> Result<Option<Templates>, HookFailure> {
        let driver = validation::driver(&self)?;
        if self.first {
            self.emit(event::task_setup(now_ns(), "Building Task Directory"));
            for message in self.site.unused_keys() {
                self.emit(event::unused_key(now_ns(), &message));
            }
            if self.site.task.native_for().is_some()
                && driver.abilities().root == drivers::Root::Host
                && let Some(why) = super::mesh::native::why_out_of_reach(&self.site.dirs)
            {
                self.emit(event::warning(now_ns(), why));
            }
        }
        directories::make(&self)?;
        self.done("directories");
        identity::provide(&self).await?;
        vault::provide(&self).await?;
        consul::provide(&self).await?;
        Box::pin(mesh::provide(&self)).await?;
        self.done("identities");
        secrets::fetch(&self, driver.as_ref()).await?;
        let notes_given_files = !self.furnished && self.site.alloc.has_lasting_disk();
        if notes_given_files {
            GivenFiles::begin(
                &self.site,
                &Site::of(&self.site, self.scope(driver.as_ref()), &self.context.node),
            );
        }
        if !self.furnished {
            payload::write(&self)?;
            self.done("payload");
        }
        volumes::check(&self, driver.as_ref())?;
        csi_plugin::prepare(&self, driver.as_ref())?;
        if !self.furnished || self.secrets_lost {
            artifacts::fetch(&self, driver.as_ref()).await?;
            if notes_given_files {
                GivenFiles::end_downloads(&self.site.dirs).await;
            }
            self.done("artifacts");
            if !self.site.task.artifacts.is_empty() {
                // The downloads may have taken longer than an identity lasts.
                identity::provide(&self).await?;
            }
        }
        let templates = templates::render(&self, driver.as_ref()).await?;
        self.done("templates");
        let config = self.config(driver.as_ref())?;
        identities::hand_to(&self.context.node.now(), &self.site, &config.user)
            .map_err(|why| HookFailure::of_step("identity", &why))?;
        directories::open_to_user(&config, driver.abilities().root).map_err(|error| {
            HookFailure::of_step(
                "task_dir",
                &format!("cannot open the directories to user {:?}: {error}", config.user),
            )
        })?;
        driver.prepare(&config, &self.progress).await?;
        self.done("driver");
        Box::pin(volumes::hand_over(&self, driver.as_ref(), &config)).await?;
        Box::pin(short_names::prepare(&self.context, &self.site, driver.as_ref(), &config)).await.map_err(
            |error| HookFailure::retriable(event::hook_failed(now_ns(), &format!("short_names: {error}"))),
        )?;
        Ok(templates)
    }

    fn config(&self, driver: &dyn Driver) -> Result<TaskConfig, HookFailure> {
        let budget = Budget::default();
        let config = task_config_within(&self.context.inputs, &self.site, driver.abilities(), &budget);
        let refused = |why: String| HookFailure::permanent(event::failed_validation(now_ns(), &why));
        budget.check().map_err(|error| refused(error.to_string()))?;
        validation::services_within_budget(self, driver).map_err(|error| refused(error.to_string()))?;
        if let Some(name) = &config.missing {
            return Err(refused(format!(
                "the configuration names ${{{name}}}, which this node does not have"
            )));
        }
        if self.site.task.user.contains("${") {
            validation::admit(self, driver, &config.user)?;
        }
        driver.validate(&config.config).map_err(|error| refused(error.to_string()))?;
        Ok(config)
    }

    /// The task's values so far. Hooks need not check the budget: the first and the last one do.
    fn scope(&self, driver: &dyn Driver) -> Scope {
        Scope::before_templates(&self.context.inputs, &self.site, driver.abilities().root, &Budget::default())
    }

    fn done(&self, step: &str) {
        log_alloc!(trace, self.site.alloc, task = self.site.task.name, step, "prepared");
    }

    /// Tells that the task starts with what it had.
    fn reuses(&self, what: &str) {
        let message = format!("Starting with the last {what}, because their source does not answer");
        self.emit(event::source_away(now_ns(), message));
    }

    /// Emits a task event.
    fn emit(&self, event: TaskEvent) {
        // The task's runner listens for as long as the preparation goes on.
        let _ = self.progress.send(event);
    }
}
