//! Makes the directories of a task that is a CSI plugin. `task/csi_plugin.rs` says where they are.

use drivers::Driver;

use super::{HookFailure, Preparation};
use crate::task::csi_plugin::PluginSite;

pub(super) fn prepare(preparation: &Preparation, driver: &dyn Driver) -> Result<(), HookFailure> {
    let (dirs, site) = (&preparation.context.inputs.csi.dirs, &preparation.site);
    let Some(plugin) = PluginSite::of(dirs, site, driver.abilities().root) else { return Ok(()) };
    plugin.prepare(dirs, site).map_err(|why| HookFailure::of_step("csi_plugin", &why))
}
