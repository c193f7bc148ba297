//! Computes a container's capabilities from Docker's defaults, `allow_caps`, `cap_add` and `cap_drop`.

use driver_options::ConfigReader;
use driver_options::capabilities::{CapabilityRequest, DEFAULT_CAPABILITIES};

use super::create_request::{ContainerError, refused};
use super::plugin_config::Settings;

/// The capability lists sent to the engine.
pub(super) struct Capabilities {
    pub(super) add: Vec<String>,
    pub(super) drop: Vec<String>,
}

pub(super) fn of_task(reader: &ConfigReader, settings: &Settings) -> Result<Capabilities, ContainerError> {
    // Docker's defaults also include `net_raw`, if the operator allows it.
    let own = [DEFAULT_CAPABILITIES, &["net_raw"]].concat();
    match CapabilityRequest::read(reader)?.granted(&own, &settings.allow_caps) {
        Ok(granted) => Ok(Capabilities {
            add: granted.iter().map(|name| name.to_ascii_uppercase()).collect(),
            drop: vec!["ALL".to_owned()],
        }),
        Err(why) => refused(why),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn added(config: serde_json::Value) -> Result<String, String> {
        let config = serde_json::from_value(config).unwrap();
        let reader = ConfigReader::open("docker", &config, &["cap_add", "cap_drop"], &[]).unwrap();
        let capabilities = of_task(&reader, &Settings::default());
        capabilities.map(|found| found.add.join(" ")).map_err(|error| error.to_string())
    }

    #[test]
    fn capabilities_follow_allow_add_and_drop() {
        let usual = added(json!({})).unwrap();
        assert!(usual.contains("CHOWN") && !usual.contains("NET_RAW"));
        assert_eq!(added(json!({"cap_drop": ["all"], "cap_add": ["CAP_CHOWN"]})).unwrap(), "CHOWN");
        assert!(!added(json!({"cap_drop": ["kill"]})).unwrap().contains("KILL"));
        let error = added(json!({"cap_add": ["sys_admin", "chown"]})).unwrap_err();
        assert_eq!(error, "driver does not allow the following capabilities: sys_admin");
    }
}
