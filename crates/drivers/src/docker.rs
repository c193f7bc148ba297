//! The `docker` driver. Each task is a container, identified by its name and labels.
//!
//! The engine keeps output and exit code while the agent is down, so containers need no supervisor. A container is
//! removed once its exit is stored. With other settings it is the `podman` driver.

mod address;
mod allowed_modes;
mod assigned_devices;
pub(crate) mod bridge;
mod capabilities;
mod cgroups;
mod create_request;
mod data_dirs;
mod description;
mod devices;
mod end_node;
mod engine;
mod exec_in_container;
pub mod fingerprint;
mod handle;
mod hosts;
mod image_archive;
mod image_gc;
mod image_load;
mod image_pull;
mod image_user;
mod image_volumes;
mod infra;
mod labels;
mod launch;
mod log_copy;
mod log_driver;
mod mac_address;
#[cfg(test)]
mod mock_engine;
mod mount_probe;
mod mounts;
mod names;
#[cfg(test)]
mod option_walk;
mod pause_image;
mod pinned_mounts;
mod placement;
pub mod plugin_config;
mod podman;
mod ports;
mod pull_errors;
mod registry_auth;
mod removal;
mod running;
mod seccomp;
mod selinux;
mod stop_note;
pub(crate) mod test_endpoint;
mod usage;
mod without_effect;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bollard::models::ContainerInspectResponse;
use driver_options::ConfigError;
pub(crate) use driver_options::docker::NAME;
use driver_options::docker::Options;
use futures::FutureExt;
use futures::future::BoxFuture;
use model::node::DriverInfo;
use model::{AllocId, NodeId};
use serde_json::Value;

use super::{
    Abilities, Driver, ExecCommand, HandleError, Progress, Recovered, ResourceUsage, Root, StartFailure,
    TaskConfig, TaskHandle, report,
};
use crate::clock::now_ns;
use crate::exec_process::ExecProcess;
use crate::task_parent::TaskParent;
use description::Description;
pub use end_node::EndNodeError;
use engine::{Engine, Listed};
use handle::ContainerPolicy;
use image_gc::ImageGc;
use image_pull::{Images, PullTimeouts};
use log_driver::LineEnds;
pub use mount_probe::MountExposure;
use plugin_config::Settings;
use removal::Removal;
use running::Running;

pub struct Docker {
    engine: Engine,
    settings: Settings,
    state_dir: PathBuf,
    running: Running,
    task_parent: Option<Arc<TaskParent>>,
    images: Images,
    /// Held while the pause image is looked for and imported. A second import would leave the first without a name.
    pause_import: tokio::sync::Mutex<()>,
    collection: ImageGc,
    /// CPU of the whole node, MHz.
    node_mhz: i64,
    node_id: NodeId,
    /// The engine has responded at least once.
    seen: AtomicBool,
    /// `None` while the engine is away.
    description: parking_lot::Mutex<Option<Arc<Description>>>,
    data_dirs: parking_lot::Mutex<Vec<PathBuf>>,
}

/// Name of a task's container.
fn container_name(task: &TaskConfig) -> String {
    name_of(&task.task, task.owner.alloc_id)
}

fn name_of(task: &str, alloc: AllocId) -> String {
    format!("{task}-{alloc}")
}

fn nanos(ns: i64) -> Duration {
    Duration::from_nanos(ns.max(0).unsigned_abs())
}

impl Docker {
    /// The driver keeps its persistent state in `state_dir`.
    pub fn new(settings: Settings, state_dir: &Path, node_id: NodeId, node_mhz: i64) -> Self {
        for warning in &settings.warnings {
            tracing::warn!("{warning}");
        }
        let (engine, collection) = (Engine::at(&settings.socket), ImageGc::open(state_dir));
        Docker {
            engine,
            settings,
            state_dir: state_dir.to_owned(),
            running: Running::default(),
            task_parent: None,
            images: Images::default(),
            pause_import: tokio::sync::Mutex::default(),
            collection,
            node_mhz,
            node_id,
            seen: AtomicBool::new(false),
            description: parking_lot::Mutex::default(),
            data_dirs: parking_lot::Mutex::default(),
        }
    }

    /// True if the host has an engine, even if it is currently unreachable.
    #[expect(clippy::disallowed_methods, reason = "the path is the operator's")]
    pub fn is_installed(&self) -> bool {
        Path::new(&self.settings.socket).exists()
    }

    /// True on cgroups of version 1. Engines refuse the setting, or warn about it, on version 2.
    #[expect(clippy::disallowed_methods, reason = "the path is in /sys")]
    fn has_swappiness() -> bool {
        Path::new("/sys/fs/cgroup/memory/memory.swappiness").exists()
    }

    /// Removes images that no task needs any more, for as long as the agent runs.
    pub async fn collect_images(&self) {
        if self.settings.image_gc {
            self.collection.collect_periodically(&self.engine, self.settings.image_gc_delay_ns).await;
        }
    }

    /// A name alone does not show that a container is this node's.
    fn owns(&self, found: &ContainerInspectResponse) -> bool {
        let labels = found.config.as_ref().and_then(|config| config.labels.as_ref());
        labels.is_some_and(|labels| labels::are_own(labels, &self.node_id.to_string()))
    }

    fn options(&self, config: &BTreeMap<String, Value>, alloc: AllocId) -> Result<Options, ConfigError> {
        if self.settings.is_podman {
            driver_options::podman::read(config, alloc)
        } else {
            driver_options::docker::read(config)
        }
    }

    fn options_of(&self, task: &TaskConfig) -> Result<Options, StartFailure> {
        self.options(&task.config, task.owner.alloc_id)
            .map_err(|error| StartFailure::fatal(error.to_string()))
    }

    /// The options with the image that the container is to have, which may take loading it.
    async fn options_to_run(&self, task: &TaskConfig) -> Result<Options, StartFailure> {
        let loaded = self.with_loaded_image(task, self.options_of(task)?).await;
        loaded.map_err(|error| StartFailure::recoverable(error.to_string()))
    }

    fn worded(&self, failure: StartFailure) -> StartFailure {
        StartFailure { message: self.settings.worded(failure.message), ..failure }
    }

    fn policy(&self, task: &TaskConfig) -> ContainerPolicy {
        ContainerPolicy {
            collect_logs: self.settings.collect_logs,
            keep: !self.settings.container_gc,
            is_podman: self.settings.is_podman,
            line_ends: self
                .options_of(task)
                .map_or(LineEnds::Kept, |options| log_driver::line_ends(&options, &self.settings)),
        }
    }

    /// Ensures that the engine has the task's image.
    async fn fetch(&self, task: &TaskConfig, progress: &Progress) -> Result<(), StartFailure> {
        let options = self.options_of(task)?;
        let failed = |why: String| StartFailure::recoverable(why);
        let unlabelled = self.label_warnings(task, &options).await;
        for warning in
            without_effect::warnings(task, &options).unwrap_or_default().into_iter().chain(unlabelled)
        {
            report(progress, &warning);
        }
        let driver_options::docker::Pull { forced, archive, soft_fail, timeout_ns, login } = &options.pull;
        if !archive.is_empty() {
            return self.load(task, &options).await.map(drop).map_err(|error| failed(error.to_string()));
        }
        self.collection.need(&options.image).await;
        let before = image_pull::find(&self.engine, &options.image).await.map_err(failed)?;
        let present = before.is_some();
        // Nomad's plugin for Podman does not look for a newer `latest`.
        if present && !forced && (self.settings.is_podman || image_pull::parts(&options.image).1 != "latest")
        {
            return Ok(());
        }
        report(progress, "Downloading image");
        let login = match registry_auth::find(&options.image, login.as_ref(), &self.settings).await {
            Err(_) if *soft_fail => None,
            found => found.map_err(failed)?,
        };
        let whole = match *timeout_ns {
            0 => self.settings.image_pull_timeout_ns,
            asked => asked,
        };
        let timeout =
            PullTimeouts { whole: nanos(whole), pause: nanos(self.settings.pull_activity_timeout_ns) };
        match self.images.pull(&self.engine, &options.image, login, timeout).await {
            // A locally built image has no registry to pull from.
            Err(why) if present && !forced => {
                log_task!(info, task, why, "image pull failed; using the local image");
                Ok(())
            }
            pulled => {
                pulled.map_err(failed)?;
                if !self.settings.is_podman
                    && before.is_none_or(|id| self.collection.has(&id))
                    && let Some(id) = image_pull::find(&self.engine, &options.image).await.map_err(failed)?
                {
                    self.collection.add(id, &options.image);
                }
                Ok(())
            }
        }
    }
}

impl Driver for Docker {
    fn name(&self) -> &'static str {
        if self.settings.is_podman { driver_options::podman::NAME } else { NAME }
    }

    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        async move {
            let info = fingerprint::probe(self, now_ns).await;
            if info.healthy {
                self.seen.store(true, Ordering::Relaxed);
            }
            info
        }
        .boxed()
    }

    fn mount_exposure<'a>(&'a self, alloc_dir: &'a Path) -> BoxFuture<'a, Option<MountExposure>> {
        self.probe_mounts(alloc_dir).map(Result::err).boxed()
    }

    fn data_dirs(&self) -> Vec<PathBuf> {
        self.data_dirs.lock().clone()
    }

    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Image, mounts: driver_options::mounts_volumes(NAME) }
    }

    fn user_ids<'a>(&'a self, task: &'a TaskConfig) -> BoxFuture<'a, Result<Option<(u32, u32)>, String>> {
        async move {
            let options = self.options_to_run(task).await.map_err(|failure| failure.message)?;
            self.find_user(task, &options)
                .await
                .map_err(|error| self.settings.worded(engine::explain(&error)))
        }
        .boxed()
    }

    fn takes_short_names(&self, task: &TaskConfig) -> bool {
        self.options_of(task).is_ok_and(|options| names::takes_short_names(task, &options))
    }

    fn hosts_file<'a>(
        &'a self,
        task: &'a TaskConfig,
    ) -> BoxFuture<'a, std::io::Result<Option<crate::HostsFile>>> {
        self.find_hosts(task).boxed()
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        self.options(config, AllocId::default()).map(drop)
    }

    fn prepare<'a>(
        &'a self,
        task: &'a TaskConfig,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<(), StartFailure>> {
        async move {
            self.fetch(task, progress).await.map_err(|failure| self.worded(failure))?;
            for warning in self.volume_warnings(task).await.unwrap_or_default() {
                report(progress, &warning);
            }
            Ok(())
        }
        .boxed()
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<Arc<dyn TaskHandle>, StartFailure>> {
        async move {
            let mut task = task;
            if task.dns.servers.is_empty() {
                task.dns.servers.clone_from(&self.settings.dns_servers);
            }
            let container = self.launch(&task).await.map_err(|failure| self.worded(failure))?;
            Ok(container as Arc<dyn TaskHandle>)
        }
        .boxed()
    }

    fn exec(&self, task: TaskConfig, exec: ExecCommand) -> BoxFuture<'_, Result<ExecProcess, HandleError>> {
        async move { exec_in_container::start(&self.engine, &container_name(&task), exec).await }.boxed()
    }

    fn consumption<'a>(&'a self, alloc: AllocId, task: &'a str) -> BoxFuture<'a, Option<ResourceUsage>> {
        async move {
            let name = name_of(task, alloc);
            let usage = usage::ask(&self.engine, &name).await?;
            // On cgroups v2, Docker sends no peak.
            let peak = || self.running.get(&name)?.cgroups().read("memory.peak")?.trim().parse().ok();
            Some(ResourceUsage { max_usage: peak().unwrap_or(usage.max_usage), ..usage })
        }
        .boxed()
    }

    fn recover(&self, task: TaskConfig) -> BoxFuture<'_, Recovered> {
        async move { self.recover_container(&task).await }.boxed()
    }

    fn end_all(&self, alloc: AllocId) -> BoxFuture<'_, ()> {
        async move {
            let (removal, chosen) = (Removal::of_alloc(&self.engine, alloc), |_: &Listed| true);
            // If the engine has never responded, there are no containers to remove later.
            if removal.now(&chosen).await.is_err() && self.seen.load(Ordering::Relaxed) {
                removal.later(chosen);
            }
        }
        .boxed()
    }

    fn sweep<'a>(&'a self, known: &'a BTreeSet<AllocId>) -> BoxFuture<'a, ()> {
        async move {
            if !self.settings.dangling_gc {
                return;
            }
            let (removal, known) = (Removal::of(&self.engine, self.node_id), known.clone());
            let unknown = move |found: &Listed| found.alloc.parse().is_ok_and(|id| !known.contains(&id));
            if removal.now(&unknown).await.is_err() {
                // Containers created after this point belong to allocations that are not in `known` yet.
                let now_s = now_ns() / 1_000_000_000;
                removal.later(move |found| found.created_s < now_s && unknown(found));
            }
        }
        .boxed()
    }
}
