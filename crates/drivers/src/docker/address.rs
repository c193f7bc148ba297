//! The address of a running container, for its services and checks. Pure.

use bollard::models::ContainerInspectResponse;
use driver_options::docker::Options;

use crate::TaskAddress;

/// `None` for a container on the machine's network or in that of another container.
pub(super) fn of(found: &ContainerInspectResponse, options: &Options) -> Option<TaskAddress> {
    let networks = found.network_settings.as_ref()?.networks.as_ref()?;
    let mode = found.host_config.as_ref()?.network_mode.as_deref().unwrap_or_default();
    // An operator may have connected the container to further networks.
    let usual = matches!(mode, "" | "default" | "bridge");
    let network = networks.get(if usual { "bridge" } else { mode }).or_else(|| networks.values().next())?;
    let [v4, v6] =
        [&network.ip_address, &network.global_ipv6_address].map(|ip| ip.clone().filter(|ip| !ip.is_empty()));
    // Other machines do not reach the IPv4 addresses of the default bridge.
    let (ip, advertise) = match (v4, v6) {
        (_, Some(v6)) if options.advertise_ipv6 => (v6, true),
        (v4, v6) => (v4.or(v6)?, !usual),
    };
    Some(TaskAddress { ip, advertise, ports: options.port_map.clone() })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_addresses_beyond_the_default_bridge_are_advertised() {
        let address = |mode: &str, v4: &str, v6: &str, advertise_ipv6: bool| {
            let name = if mode == "default" { "bridge" } else { mode };
            let found = json!({
                "HostConfig": {"NetworkMode": mode},
                "NetworkSettings": {"Networks": {name: {"IPAddress": v4, "GlobalIPv6Address": v6}}},
            });
            let config = json!({"image": "box", "advertise_ipv6_address": advertise_ipv6});
            let options = driver_options::docker::read(&serde_json::from_value(config).unwrap()).unwrap();
            of(&serde_json::from_value(found).unwrap(), &options).map(|found| (found.ip, found.advertise))
        };
        assert_eq!(address("default", "192.0.2.2", "fd00::2", false), Some(("192.0.2.2".into(), false)));
        assert_eq!(address("default", "192.0.2.2", "fd00::2", true), Some(("fd00::2".into(), true)));
        assert_eq!(address("default", "192.0.2.2", "", true), Some(("192.0.2.2".into(), false)));
        assert_eq!(address("routed", "192.0.2.2", "", false), Some(("192.0.2.2".into(), true)));
        assert_eq!(address("host", "", "", false), None);
    }
}
