//! Keeps the node's driver information up to date.

use std::sync::Arc;
use std::time::Duration;

use drivers::Drivers;
use model::Node;
use model::node::DriverInfo;

use super::put as put_attribute;
use crate::clock::now_ns;
use crate::node::live::LiveNode;
use crate::node::mount_guard::MountGuard;

const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Replaces a driver's information. Its attributes are set only while it is healthy.
pub(crate) fn put(node: &mut Node, name: &str, info: DriverInfo) {
    let of_driver = format!("driver.{name}");
    if let Some(before) = node.drivers.get(name) {
        node.attributes.retain(|key, _| *key != of_driver && !before.attributes.contains_key(key));
    }
    if info.detected && info.healthy {
        for (key, value) in &info.attributes {
            put_attribute(&mut node.attributes, key, value);
        }
        put_attribute(&mut node.attributes, &of_driver, 1);
    }
    node.drivers.insert(name.to_owned(), info);
}

/// Polls the drivers forever and updates the node when one changes. Their cgroups are tended at the same pace.
pub(crate) async fn watch(drivers: Drivers, live: Arc<LiveNode>, mounts: Arc<MountGuard>) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        drivers.tend_cgroups();
        for driver in drivers.iter() {
            let info = driver.fingerprint(now_ns()).await;
            mounts.look(&**driver, &info).await;
            let known = live.now().drivers.get(driver.name()).cloned().unwrap_or_default();
            let same_time = DriverInfo { update_time_ns: known.update_time_ns, ..info.clone() };
            if same_time != known {
                tracing::info!(
                    driver = driver.name(),
                    healthy = info.healthy,
                    why = info.health_description,
                    "driver status changed"
                );
                live.change(|node| put(node, driver.name(), info));
            }
        }
    }
}
