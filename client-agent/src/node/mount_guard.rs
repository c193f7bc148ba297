//! Reports the drivers whose mounts a task could swap for a link, and keeps new allocations from them under ACLs.
//!
//! Without ACLs, every caller may already do everything, so the node only warns.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use drivers::Driver;
use drivers::docker::MountExposure;
use model::condition::ConditionKind::{ContainersRefused, MountsUnsafe};
use model::node::DriverInfo;
use parking_lot::Mutex;
use sorting::Inserted;

use super::access::Access;
use super::live::LiveNode;
use crate::options::Options;

pub(crate) struct MountGuard {
    node: Arc<LiveNode>,
    access: Arc<Access>,
    alloc_dir: PathBuf,
    is_accepted: bool,
    is_dev: bool,
    /// What the probe of each healthy driver has found.
    probed: Mutex<BTreeMap<&'static str, Option<MountExposure>>>,
}

impl MountGuard {
    pub(crate) fn new(options: &Options, node: Arc<LiveNode>, access: Arc<Access>) -> MountGuard {
        let (alloc_dir, is_accepted) = (options.alloc_dir.clone(), options.accepts_mount_swap_risk);
        MountGuard { node, access, alloc_dir, is_accepted, is_dev: options.dev, probed: Mutex::default() }
    }

    /// Call it before the servers hear that the driver is healthy. An engine that comes back is probed again.
    pub(crate) async fn look(&self, driver: &dyn Driver, info: &DriverInfo) {
        if self.is_accepted || !(info.detected && info.healthy) {
            self.probed.lock().remove(driver.name());
            return self.report();
        }
        let known = self.probed.lock().get(driver.name()).cloned();
        if matches!(known, None | Some(Some(MountExposure::Unknown(_)))) {
            let exposure = driver.mount_exposure(&self.alloc_dir).await;
            self.probed.lock().insert(driver.name(), exposure);
            self.report();
        }
    }

    /// Call it also when a server has said whether ACLs are on. Until then they count as on.
    pub(crate) fn report(&self) {
        let probed = self.probed.lock();
        let exposed = || probed.iter().filter_map(|(driver, exposure)| Some((*driver, exposure.as_ref()?)));
        let refuses = !self.is_dev && (self.access.acls_enabled() || !self.access.has_learned());
        let refused = exposed().filter(|_| refuses).map(|(driver, _)| driver.to_owned());
        self.node.change_faults(|faults| faults.refused_drivers = refused.inserted());
        let (kind, other, effect) = match refuses {
            true => {
                (ContainersRefused, MountsUnsafe, "The node takes no new containers of it, unless you set")
            }
            false => (MountsUnsafe, ContainersRefused, "To accept that, set"),
        };
        let sentences = exposed().map(|(driver, cause)| {
            format!(
                "With the driver {driver}, a task could swap a mount's source for a link to the machine's files. \
                 The cause is that {cause}. {effect} client.accept_mount_swap_risk = true"
            )
        });
        self.node.set_faults(kind, sentences.collect());
        self.node.set_faults(other, Vec::new());
    }
}
