//! Saves the files of a container in which the engine's volume hides a directory of the job's mount. An agent of 0.6.0
//! starts such containers. So too with a volume of an allocation, once the job mounts something in its place.
//!
//! The engine removes no volume that a container has. So a holder gets it: a container that never starts, and whose name
//! says for which task and path it is. That task's next container takes the files over.

use std::collections::HashMap;
use std::path::Path;
use std::time::Duration;

use bollard::errors::Error;
use bollard::models::{ContainerCreateBody, ContainerInspectResponse, HostConfig};
use bollard::query_parameters::{CreateContainerOptions, ListContainersOptions, RenameContainerOptions};

use super::{Cover, cover_of, declared, short_digest, volume_name};
use crate::docker::engine::{Engine, explain, status};
use crate::{Owner, TaskConfig};

const INDEX_VARIABLE: &str = "NOMAD_ALLOC_INDEX";
/// Ends the name of a holder whose files are being copied, so that an interrupted copy is known for what it is.
const COPYING: &str = "_copying";
const RETRY_PAUSE: Duration = Duration::from_secs(5);

/// The name of a holder.
pub(super) struct Holder(pub(super) String);

impl Holder {
    pub(super) fn copy_has_begun(&self) -> bool {
        self.0.ends_with(COPYING)
    }

    pub(super) async fn begin_copy(self, engine: &Engine) -> Result<Holder, Error> {
        if self.copy_has_begun() {
            return Ok(self);
        }
        let name = format!("{}{COPYING}", self.0);
        engine.client()?.rename_container(&self.0, RenameContainerOptions { name: name.clone() }).await?;
        Ok(Holder(name))
    }
}

fn name_prefix(owner: &Owner, task: &str, index: &str, path: &Path) -> String {
    // Nodes of several clusters can share an engine.
    let node = owner.node_id.to_string();
    let words = [&*node, &owner.namespace, &owner.job_id, &owner.group, index, task, &path.to_string_lossy()];
    format!("drover_hidden_{}_", short_digest(&words))
}

fn prefix_of_task(task: &TaskConfig, path: &Path) -> String {
    name_prefix(&task.owner, &task.task, task.env.get(INDEX_VARIABLE).map_or("", String::as_str), path)
}

/// The holders of what earlier containers of this task have had at a path.
pub(super) async fn holders(engine: &Engine, task: &TaskConfig, path: &Path) -> Result<Vec<Holder>, Error> {
    let filters = HashMap::from([("name".to_owned(), vec![prefix_of_task(task, path)])]);
    let options = ListContainersOptions { all: true, filters: Some(filters), ..Default::default() };
    let found = engine.client()?.list_containers(Some(options)).await?;
    let names = found.into_iter().filter_map(|container| container.names?.pop());
    Ok(names.map(|name| Holder(name.trim_start_matches('/').to_owned())).collect())
}

/// Makes a holder for each hiding volume of a container that has ended. It tries until the engine has them, because the
/// removal of the container would delete the files.
pub(in crate::docker) async fn hold(
    engine: &Engine,
    owner: &Owner,
    task: &str,
    ended: &ContainerInspectResponse,
) {
    let (Some(config), Some(host)) = (&ended.config, &ended.host_config) else { return };
    let mut variables = config.env.iter().flatten().filter_map(|variable| variable.split_once('='));
    let index = variables.find(|(name, _)| *name == INDEX_VARIABLE).map_or("", |(_, value)| value);
    let declared = declared(config.volumes.iter().flatten());
    for mount in ended.mounts.iter().flatten() {
        let (Some(volume), Some(path)) = (&mount.name, mount.destination.as_deref().map(Path::new)) else {
            continue;
        };
        let hides = matches!(cover_of(host, path), Cover::Above(mount) if !mount.is_read_only);
        if !declared.contains(path) || !hides {
            continue;
        }
        let name = format!("{}{volume:.12}", name_prefix(owner, task, index, path));
        while let Err(error) = create(engine, &name, ended.image.clone(), volume, path).await {
            tracing::warn!(task, volume, error = explain(&error), "cannot hold a volume; retrying");
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        tracing::info!(
            job = owner.job_id,
            task,
            volume,
            holder = name,
            "a volume has hidden a part of a mount"
        );
    }
}

/// Makes a holder for the volume that the task's predecessor on this node has had at `path`, where the job mounted
/// nothing then. Returns the volume's name, if there is one.
pub(super) async fn hold_for_successor(
    engine: &Engine,
    task: &TaskConfig,
    image: &str,
    path: &Path,
) -> Result<Option<String>, Error> {
    let volume = volume_name(task.predecessor, &task.task, &path.to_string_lossy());
    match engine.client()?.inspect_volume(&volume).await {
        Err(error) if status(&error) == Some(404) => return Ok(None),
        found => found?,
    };
    if holders(engine, task, path).await?.is_empty() {
        let name = format!("{}{volume:.12}", prefix_of_task(task, path));
        create(engine, &name, Some(image.to_owned()), &volume, path).await?;
    }
    Ok(Some(volume))
}

async fn create(
    engine: &Engine,
    name: &str,
    image: Option<String>,
    volume: &str,
    path: &Path,
) -> Result<(), Error> {
    match engine.inspect(name).await {
        Err(error) if status(&error) == Some(404) => {}
        // An agent has made it before its restart.
        found => return found.map(drop),
    }
    let body = ContainerCreateBody {
        image,
        entrypoint: Some(vec!["/none".to_owned()]),
        host_config: Some(HostConfig {
            binds: Some(vec![format!("{volume}:{}", path.display())]),
            network_mode: Some("none".to_owned()),
            ..HostConfig::default()
        }),
        ..ContainerCreateBody::default()
    };
    let options = CreateContainerOptions { name: Some(name.to_owned()), ..Default::default() };
    engine.client()?.create_container(Some(options), body).await.map(drop)
}
