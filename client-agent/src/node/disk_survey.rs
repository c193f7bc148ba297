//! Probes every disk that the node needs, and reports those that fail or are filling.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::Duration;

use drivers::Drivers;
use model::condition::ConditionKind;

use super::disk_probe::{Probes, Usage};
use super::disk_watch;
use super::live::LiveNode;
use super::volumes::Volumes;

const LOOK_EVERY: Duration = Duration::from_secs(10);
/// Tasks wait for the end of a failure.
const LOOK_AGAIN: Duration = Duration::from_secs(2);

/// `own` are the agent's directories.
pub(crate) async fn watch(node: &LiveNode, volumes: &Volumes, drivers: &Drivers, own: &[PathBuf]) {
    let mut probes = Probes::default();
    loop {
        let mut targets: Vec<_> = own.iter().map(|dir| (dir.clone(), Usage::Own)).collect();
        targets
            .extend(drivers.iter().flat_map(|driver| driver.data_dirs()).map(|dir| (dir, Usage::Measured)));
        targets.extend(volumes.targets());
        probes.keep(&targets);
        let (mut findings, mut shortages, mut failure) = (BTreeMap::new(), BTreeMap::new(), None);
        for target in targets {
            let found = probes.look(&target).await;
            if let Some(text) = &found.shortage {
                shortages.entry(found.device).or_insert_with(|| text.clone());
            }
            if let (Some(why), (dir, Usage::Own)) = (found.failure, &target) {
                failure.get_or_insert_with(|| format!("The disk of {} {why}", dir.display()));
            }
            findings.insert(target, found);
        }
        let pause = if failure.is_some() { LOOK_AGAIN } else { LOOK_EVERY };
        disk_watch::set_failure(node, failure);
        let kept = Some(node.disks_in_the_way.load(Ordering::Relaxed)).filter(|count| *count > 0).map(|count| {
            format!(
                "The disk of the allocations is above its limit for garbage collection, and the node keeps the sticky \
                 disks of ended allocations ({count}) until the servers know that no successor needs them."
            )
        });
        node.set_faults(ConditionKind::DiskFilling, shortages.into_values().chain(kept).collect());
        volumes.follow(&findings);
        // The timeout is the usual case.
        let _ = tokio::time::timeout(pause, node.volumes_in_doubt.notified()).await;
    }
}
