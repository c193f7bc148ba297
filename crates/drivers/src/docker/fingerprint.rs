//! Derives node attributes from the Docker engine. Called periodically.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bollard::errors::Error;
use model::node::DriverInfo;
use model::node::addresses::DOCKER_BRIDGE_ATTRIBUTE;
use sorting::SliceOrder;

use super::description::Description;
use super::engine::explain;
use super::{Docker, NAME};
use crate::healthy_info;

/// The CNI plugins that the scheduler requires for bridge networking. Docker does their work, so the node advertises
/// them without having them.
pub const BRIDGE_PLUGINS: [&str; 5] = ["bridge", "firewall", "host-local", "loopback", "portmap"];
/// The plugin version that is advertised.
pub const PLUGIN_VERSION: &str = "1.0.0";
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);
/// For a Podman that has answered before. systemd has to start its service again, which takes a slow machine long.
/// Podman also goes on with a request whose caller has left, so hasty ones would pile up.
const WAKE_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn probe(docker: &Docker, now_ns: i64) -> DriverInfo {
    let may_rest = docker.settings.is_podman && docker.seen.load(Ordering::Relaxed);
    let asked = tokio::time::timeout(if may_rest { WAKE_TIMEOUT } else { TIMEOUT }, ask(docker)).await;
    let (detected, why) = match asked {
        Ok(Ok(attributes)) => return DriverInfo { attributes, ..healthy_info(NAME, now_ns) },
        Ok(Err(error @ Error::SocketNotFoundError(_))) => (false, explain(&error)),
        Ok(Err(error)) => (true, explain(&error)),
        Err(_) => (true, "the Docker engine does not answer".to_owned()),
    };
    // It may come back in another version, or with other settings.
    *docker.description.lock() = None;
    DriverInfo {
        detected,
        health_description: docker.settings.worded(why),
        update_time_ns: now_ns,
        ..DriverInfo::default()
    }
}

async fn ask(docker: &Docker) -> Result<BTreeMap<String, String>, Error> {
    let (description, settings) = (docker.current_description().await?, &docker.settings);
    if settings.is_podman {
        return Ok(super::podman::attributes(&description));
    }
    let Description { version, info, .. } = &*description;
    let shifts_users =
        description.has_security_option("userns") || description.has_security_option("rootless");
    let mut runtimes: Vec<String> = info.runtimes.iter().flatten().map(|(name, _)| name.clone()).collect();
    runtimes.order();
    let mut attributes = BTreeMap::from([
        (format!("driver.{NAME}"), "true".to_owned()),
        (format!("driver.{NAME}.version"), version.clone()),
        (format!("driver.{NAME}.os_type"), info.os_type.clone().unwrap_or_default()),
        (format!("driver.{NAME}.runtimes"), runtimes.join(",")),
    ]);
    for plugin in BRIDGE_PLUGINS {
        attributes.insert(format!("plugins.cni.version.{plugin}"), PLUGIN_VERSION.to_owned());
    }
    attributes.extend(description.bridge_ip.map(|ip| (DOCKER_BRIDGE_ATTRIBUTE.to_owned(), ip.to_string())));
    if shifts_users {
        attributes.insert(format!("driver.{NAME}.userns"), "true".to_owned());
    }
    if settings.allow_privileged {
        attributes.insert(format!("driver.{NAME}.privileged.enabled"), "true".to_owned());
    }
    if settings.volumes {
        attributes.insert(format!("driver.{NAME}.volumes.enabled"), "true".to_owned());
    }
    Ok(attributes)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tokio::time::Instant;

    use super::super::mock_engine::MockEngine;
    use super::*;
    use crate::Driver;

    #[tokio::test]
    async fn the_bridges_address_is_known_also_if_docker_names_no_gateway() {
        let engine = MockEngine::start(json!({}));
        let driver = engine.driver(false, json!({}));
        assert_eq!(driver.fingerprint(0).await.attributes[DOCKER_BRIDGE_ATTRIBUTE], "10.9.0.1");
    }

    #[tokio::test]
    async fn a_podman_that_has_answered_once_gets_the_long_wait_every_time() {
        let mut engine = MockEngine::start(json!({}));
        let driver = engine.driver(true, json!({}));
        assert!(driver.fingerprint(0).await.healthy);
        let _hanging = engine.hang().await;
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(3600)).await;
        for _ in 0..2 {
            let asked = Instant::now();
            assert!(!driver.fingerprint(0).await.healthy);
            assert!(asked.elapsed() >= WAKE_TIMEOUT, "{:?}", asked.elapsed());
        }
    }
}
