//! Checks that the task's volumes can be mounted, and gives a new one to its user. `task/volumes.rs` computes the mounts.

use drivers::{Driver, TaskConfig};

use super::{HookFailure, Preparation};
use crate::task::interpolate::{Budget, Variables};
use crate::task::volumes;

#[expect(clippy::disallowed_methods, reason = "the path of a volume is the operator's")]
pub(super) fn check(preparation: &Preparation, driver: &dyn Driver) -> Result<(), HookFailure> {
    let site = &preparation.site;
    if site.task.volume_mounts.is_empty() {
        return Ok(());
    }
    let failed = |why: String| HookFailure::of_step("volumes", &why);
    if !driver.abilities().mounts {
        let (driver, task) = (driver.name(), &site.task.name);
        let is_mounted = |name: &str| site.task.volume_mounts.iter().any(|mount| mount.volume == name);
        let kind = if site.alloc.csi_claims().any(|claim| is_mounted(claim.name)) { "CSI" } else { "host" };
        return Err(failed(format!("task driver {driver:?} for {task:?} does not support {kind} volumes")));
    }
    let (scope, node, budget) =
        (preparation.scope(driver), preparation.context.node.now(), Budget::default());
    let variables = scope.over(Variables::of_node(&node, preparation.context.node.region(), &budget));
    let published = &preparation.context.inputs.csi.mounts;
    let mounts = volumes::mounts(&site.alloc, &site.task, &variables, published).map_err(failed)?;
    match mounts.iter().find(|mount| !mount.from_plugin && !mount.source.exists()) {
        Some(mount) => {
            // The next start then knows, and waits for it.
            preparation.context.node.volumes_in_doubt.notify_one();
            let why = format!("the volume's directory {} does not exist", mount.source.display());
            Err(HookFailure { recoverable: true, ..failed(why) })
        }
        None => Ok(()),
    }
}

/// Gives a new volume to the user of the first task that writes to it. The driver must have the task's image by now.
pub(super) async fn hand_over(
    preparation: &Preparation,
    driver: &dyn Driver,
    config: &TaskConfig,
) -> Result<(), HookFailure> {
    let failed = |why: String| HookFailure { recoverable: true, ..HookFailure::of_step("volumes", &why) };
    let volumes = &preparation.context.volumes;
    // A poststop task has not waited for its directories.
    if !config.mounts.is_empty()
        && let Some(why) = volumes.obstacle(&preparation.site.alloc).await
    {
        return Err(failed(why));
    }
    for mount in config.mounts.iter().filter(|mount| !mount.read_only && volumes.awaits_owner(&mount.source))
    {
        let owner = driver
            .user_ids(config)
            .await
            .map_err(|why| failed(format!("cannot tell the task's user: {why}")))?;
        let handed = volumes.hand_over(&mount.source, owner).await;
        handed.map_err(|error| {
            failed(format!("cannot give {} to the task's user: {error}", mount.source.display()))
        })?;
    }
    Ok(())
}
