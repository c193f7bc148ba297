//! Starts a container at most once per generation. The name identifies the task, and a label the generation.

use std::sync::Arc;

use bollard::models::{ContainerCreateBody, ContainerInspectResponse, SystemInfo};
use bollard::query_parameters::{CreateContainerOptions, StartContainerOptions};
use driver_options::docker::Options;

use super::create_request::{ContainerError, describe, refused};
use super::engine::{explain, pid_of, status, with_retry};
use super::handle::{Container, log_spec};
use super::image_volumes::{self, Declared, KeptPath, hidden};
use super::labels::START;
use super::{
    Docker, address, assigned_devices, container_name, devices, image_pull, log_copy, mac_address, mounts,
    names, pinned_mounts, podman,
};
use crate::network::BridgeNetwork;
use crate::{Recovered, StartFailure, TaskConfig};

/// The limit of `container_exists_attempts`. The attempts follow each other without a pause.
const NAME_ATTEMPTS_MAX: i64 = 100;

/// The generation of a container.
fn start_of(found: &ContainerInspectResponse) -> u64 {
    let labels = found.config.as_ref().and_then(|config| config.labels.as_ref());
    labels.and_then(|labels| labels.get(START)).and_then(|start| start.parse().ok()).unwrap_or(0)
}

/// True when it was created and never started.
fn unstarted(found: &ContainerInspectResponse) -> bool {
    use bollard::models::ContainerStateStatusEnum::CREATED;
    found.state.as_ref().and_then(|state| state.status) == Some(CREATED)
}

/// Podman answers with the status 500.
fn is_name_taken(error: &bollard::errors::Error) -> bool {
    status(error) == Some(409)
        || (status(error) == Some(500) && explain(error).contains("name is already in use"))
}

impl Docker {
    pub(super) async fn launch(&self, task: &TaskConfig) -> Result<Arc<Container>, StartFailure> {
        let options = self.options_to_run(task).await?;
        let (id, kept) = self.create(task, &options).await?;
        log_task!(trace, task, container = id, "container created");
        let engine = |error: bollard::errors::Error| explain(&error);
        let client = self.engine.client().map_err(|error| StartFailure::recoverable(engine(error)))?;
        if let Some(logs) = log_spec(task) {
            log_copy::touch(&logs, &task.task);
        }
        let started = async {
            self.fill_volumes(task, &options.image, &id, &kept).await.map_err(|error| error.to_string())?;
            client.start_container(&id, None::<StartContainerOptions>).await.map_err(engine)
        };
        if let Err(error) = started.await {
            let why = format!("Failed to start container {id}: {error}");
            // The next attempt creates a new container.
            let _ = self.engine.remove(&id).await;
            return Err(StartFailure::recoverable(why));
        }
        log_task!(trace, task, container = id, "container started");
        let found = with_retry(|| self.engine.inspect(&id)).await.ok();
        let pid = found.as_ref().and_then(pid_of);
        let address = found.and_then(|found| address::of(&found, &options));
        let container = Container::attach(&self.engine, task, &id, pid, address, self.policy(task));
        Ok(self.running.add(container_name(task), container))
    }

    /// The whole request, with the files and mounts that it names in place.
    pub(super) async fn request(
        &self,
        task: &TaskConfig,
        options: &Options,
        declared: &Declared,
    ) -> Result<(ContainerCreateBody, Vec<KeptPath>), ContainerError> {
        devices::admit(&options.devices, &self.settings)?;
        let engine = self.description().await.or_else(|error| refused(explain(&error)))?;
        let mut gateway = String::new();
        if options
            .reader
            .texts("extra_hosts")?
            .iter()
            .any(|host| host.ends_with(driver_options::docker::values::HOST_GATEWAY))
        {
            let found = self.bridge(&BridgeNetwork::default()).await.unwrap_or_default().gateway;
            gateway = found.map(|net| net.addr().to_string()).unwrap_or_default();
        }
        let body = describe(task, options, &self.settings, &options.image, self.node_mhz)?;
        let mut pins =
            task.dirs.pins().or_else(|error| refused(format!("cannot prepare the mounts: {error}")))?;
        let mut body = pinned_mounts::pin(body, task, &self.settings, &mut pins)?;
        let host = body.host_config.get_or_insert_default();
        // The limit for memory and swap together has no effect where the kernel does not count swap.
        host.memory_swappiness = Self::has_swappiness().then_some(0);
        host.cgroup_parent = self.cgroup_parent(&engine);
        for file in names::files(task, options, &gateway)? {
            let file =
                file.write(task).or_else(|error| refused(format!("cannot write a file of /etc: {error}")))?;
            mounts::add_file(host, &file);
        }
        if let Some(labels) = self.labels(task, options, &engine) {
            labels.apply(host);
        }
        // These come after the labels, because the files of devices are the system's wherever they lie.
        assigned_devices::add(host, &task.devices, &self.engine_for_devices(task).await?, &self.settings)?;
        if task.is_csi_plugin {
            mounts::add_dev(host);
        }
        podman::adjust(&mut body, task, options, &self.settings)?;
        if self.settings.is_podman {
            let machine = podman::machine::Machine {
                is_rootless: engine.has_security_option("rootless"),
                has_swappiness: Self::has_swappiness(),
            };
            machine.fit(body.host_config.get_or_insert_default());
        }
        if self.settings.is_podman
            && body.host_config.as_ref().is_some_and(|host| host.device_requests.is_some())
        {
            podman::check_takes_cdi_names(&engine.version)?;
        }
        // These have the label of the mount that they are in.
        let kept =
            image_volumes::add_mounts(body.host_config.get_or_insert_default(), task, declared, &mut pins)?;
        Ok((body, kept))
    }

    /// The engine's description of itself, which is slow to get and only matters for devices with hooks.
    async fn engine_for_devices(&self, task: &TaskConfig) -> Result<SystemInfo, ContainerError> {
        if task.devices.for_runtime.is_empty() {
            return Ok(SystemInfo::default());
        }
        if self.settings.is_podman {
            return Ok(podman::description());
        }
        async { self.engine.client()?.info().await }.await.or_else(|error| refused(explain(&error)))
    }

    /// Creates the container, or finds the one created for this generation before an agent restart.
    async fn create(
        &self,
        task: &TaskConfig,
        options: &Options,
    ) -> Result<(String, Vec<KeptPath>), StartFailure> {
        let image = &options.image;
        let found = image_pull::inspect(&self.engine, image).await.map_err(StartFailure::recoverable)?;
        let found = found.ok_or_else(|| StartFailure::recoverable(format!("the image {image:?} is gone")))?;
        let (declared, image_id) = (image_volumes::of_image(&found), found.id.unwrap_or_default());
        let (body, kept) = self.request(task, options, &declared).await.map_err(|error| {
            let what = format!("container configuration for image {image:?} ({image_id:?})");
            StartFailure::recoverable(format!("Failed to create {what}: {error}"))
        })?;
        let name = container_name(task);
        let engine = |error: bollard::errors::Error| StartFailure::recoverable(explain(&error));
        let client = self.engine.client().map_err(engine)?;
        let creator = mac_address::client_for(&body, client.clone()).await.map_err(engine)?;
        // The first attempt may only find the container of an earlier generation.
        for _ in 0..=options.name_attempts.min(NAME_ATTEMPTS_MAX) {
            let named = CreateContainerOptions { name: Some(name.clone()), ..Default::default() };
            match creator.create_container(Some(named), body.clone()).await {
                Ok(created) => return Ok((created.id, kept)),
                Err(error) if is_name_taken(&error) => {}
                Err(error) => {
                    let why = format!("Failed to create container {name}: {}", explain(&error));
                    return Err(StartFailure::recoverable(why));
                }
            }
            match self.engine.inspect(&name).await {
                Ok(found) if !self.owns(&found) => break,
                Ok(found) if start_of(&found) >= task.generation => {
                    return Ok((found.id.unwrap_or(name), kept));
                }
                Ok(_) => self.engine.remove(&name).await.map_err(engine)?,
                Err(error) if status(&error) == Some(404) => {}
                Err(error) => return Err(engine(error)),
            }
        }
        Err(StartFailure::recoverable(format!("another container has the name {name}")))
    }

    /// Finds a task's container after an agent restart.
    pub(super) async fn recover_container(&self, task: &TaskConfig) -> Recovered {
        let name = container_name(task);
        let inspect = || self.engine.inspect(&name);
        // Do not wait for the engine if no start was recorded.
        let answer = if task.generation == 0 { inspect().await } else { with_retry(inspect).await };
        let found = match answer {
            Ok(found) => found,
            Err(error) if status(&error) == Some(404) || task.generation == 0 => {
                return Recovered::NotStarted;
            }
            Err(error) => {
                log_task!(warn, task, error = explain(&error), "the Docker engine is unreachable");
                return self.attached(task, &name, None, task.generation, task.started_at_ns);
            }
        };
        let start = start_of(&found);
        if !self.owns(&found) || unstarted(&found) || start < task.generation {
            return Recovered::NotStarted;
        }
        if was_running_at_boot(&found) {
            // The exit code is meaningless: the host went down.
            hidden::hold(&self.engine, &task.owner, &task.task, &found).await;
            let _ = self.engine.remove(&name).await;
            return Recovered::Rebooted { generation: start };
        }
        let since = found.state.as_ref().and_then(|state| state.started_at.as_deref()).and_then(time_ns);
        let id = found.id.clone().unwrap_or(name);
        self.attached(task, &id, Some(&found), start, since.unwrap_or(task.started_at_ns))
    }

    fn attached(
        &self,
        task: &TaskConfig,
        id: &str,
        found: Option<&ContainerInspectResponse>,
        generation: u64,
        started_at_ns: i64,
    ) -> Recovered {
        let address = found.and_then(|found| address::of(found, &self.options_of(task).ok()?));
        let handle =
            Container::attach(&self.engine, task, id, found.and_then(pid_of), address, self.policy(task));
        Recovered::Attached {
            handle: self.running.add(container_name(task), handle),
            generation,
            started_at_ns,
            has_ended: found.is_some_and(|found| !super::engine::runs(found)),
        }
    }
}

fn time_ns(text: &str) -> Option<i64> {
    i64::try_from(text.parse::<jiff::Timestamp>().ok()?.as_nanosecond()).ok()
}

/// True if the container was running when the host went down. The engine records such an exit only after the boot.
fn was_running_at_boot(found: &ContainerInspectResponse) -> bool {
    let boot_ns = supervisor::process::boot_time_ns();
    let ends = || {
        let state = found.state.as_ref()?;
        let ended = state.running != Some(true);
        Some((ended, time_ns(state.started_at.as_deref()?)?, time_ns(state.finished_at.as_deref()?)?))
    };
    match (boot_ns, ends()) {
        (Some(boot), Some((true, started, finished))) => started < boot && finished > boot,
        _ => false,
    }
}
