//! Asks a metadata service which machine this is. The attributes have Nomad's names, which its autoscaler reads.

use std::collections::BTreeMap;

use serde_json::Value;
use transport::outbound::Body;

use crate::aws::Metadata;
use crate::http::Call;
use crate::{CloudError, google};

const AZURE_ADDRESS: &str = "http://169.254.169.254";
/// Longest value, bytes. A host's name is the longest that a cloud gives.
const VALUE_MAX: usize = 256;
const UNREADABLE: CloudError = CloudError::Unreadable("the description of a machine");

/// A cloud whose metadata service describes its machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Provider {
    Aws,
    Google,
    Azure,
}

/// Attributes, each with its path in the service.
struct Questions {
    /// The autoscaler finds a machine by these. A service without them is not this cloud's.
    needed: &'static [(&'static str, &'static str)],
    optional: &'static [(&'static str, &'static str)],
}

const AWS: Questions = Questions {
    needed: &[("unique.platform.aws.instance-id", "instance-id")],
    optional: &[
        ("platform.aws.ami-id", "ami-id"),
        ("platform.aws.instance-life-cycle", "instance-life-cycle"),
        ("platform.aws.instance-type", "instance-type"),
        ("platform.aws.placement.availability-zone", "placement/availability-zone"),
        ("unique.platform.aws.hostname", "hostname"),
        ("unique.platform.aws.local-hostname", "local-hostname"),
        ("unique.platform.aws.local-ipv4", "local-ipv4"),
        ("unique.platform.aws.mac", "mac"),
        ("unique.platform.aws.public-hostname", "public-hostname"),
        ("unique.platform.aws.public-ipv4", "public-ipv4"),
    ],
};
const GOOGLE: Questions = Questions {
    needed: &[("unique.platform.gce.hostname", "hostname"), ("platform.gce.zone", "zone")],
    optional: &[
        ("platform.gce.cpu-platform", "cpu-platform"),
        ("platform.gce.machine-type", "machine-type"),
        ("platform.gce.scheduling.automatic-restart", "scheduling/automatic-restart"),
        ("platform.gce.scheduling.on-host-maintenance", "scheduling/on-host-maintenance"),
        ("unique.platform.gce.id", "id"),
    ],
};
const AZURE: Questions = Questions {
    needed: &[("unique.platform.azure.name", "compute/name")],
    optional: &[
        ("platform.azure.location", "compute/location"),
        ("platform.azure.resource-group", "compute/resourceGroupName"),
        ("platform.azure.scale-set", "compute/vmScaleSetName"),
        ("platform.azure.vm-size", "compute/vmSize"),
        ("platform.azure.zone", "compute/zone"),
        ("unique.platform.azure.id", "compute/vmId"),
        ("unique.platform.azure.local-ipv4", "network/interface/0/ipv4/ipAddress/0/privateIpAddress"),
        ("unique.platform.azure.mac", "network/interface/0/macAddress"),
        ("unique.platform.azure.public-ipv4", "network/interface/0/ipv4/ipAddress/0/publicIpAddress"),
    ],
};

impl Provider {
    /// The provider with this name in a configuration.
    pub fn named(name: &str) -> Option<Provider> {
        match name {
            "aws" => Some(Provider::Aws),
            "gce" => Some(Provider::Google),
            "azure" => Some(Provider::Azure),
            _ => None,
        }
    }

    /// All attributes that the machine has, from the service at `endpoint` or else from the cloud's usual one.
    pub fn attributes(self, endpoint: Option<&str>) -> Result<BTreeMap<String, String>, CloudError> {
        let address = endpoint.map_or_else(|| self.usual_address(), |given| Ok(given.to_owned()))?;
        self.ask(&address).map_err(|error| error.during(format!("ask {address}")))
    }

    fn usual_address(self) -> Result<String, CloudError> {
        let off = || CloudError::Setting("endpoint is not set, and AWS_EC2_METADATA_DISABLED is".to_owned());
        match self {
            Provider::Aws => Ok(Metadata::of_machine().ok_or_else(off)?.0),
            Provider::Google => Ok(google::metadata_of_machine()),
            Provider::Azure => Ok(AZURE_ADDRESS.to_owned()),
        }
    }

    fn ask(self, address: &str) -> Result<BTreeMap<String, String>, CloudError> {
        match self {
            Provider::Aws => {
                let service = Metadata(address.to_owned());
                let session = service.session()?;
                AWS.ask(&|path| service.get(&session, &format!("latest/meta-data/{path}")))
            }
            Provider::Google => GOOGLE.ask(&|path| {
                let text = google::ask_metadata(address, &format!("instance/{path}"))?;
                // A zone comes as `projects/NUMBER/zones/NAME`, and a machine's type likewise.
                let name = text.strip_prefix("projects/").and_then(|rest| rest.rsplit('/').next());
                Ok(name.unwrap_or(&text).to_owned())
            }),
            Provider::Azure => {
                // Azure allows five requests a second, so one request gets the whole document.
                let mut call = Call::to_metadata("GET", address, "metadata/instance")?;
                call.url.set_query(Some("api-version=2021-02-01"));
                let document: Value = serde_json::from_str(&call.with("metadata", "true").send(Body::None)?)
                    .map_err(|_| UNREADABLE)?;
                AZURE.ask(&|path| {
                    let text = document.pointer(&format!("/{path}")).and_then(Value::as_str);
                    Ok(text.unwrap_or_default().to_owned())
                })
            }
        }
    }
}

impl Questions {
    fn ask(
        &self,
        get: &dyn Fn(&str) -> Result<String, CloudError>,
    ) -> Result<BTreeMap<String, String>, CloudError> {
        let mut attributes = BTreeMap::new();
        for question @ (attribute, path) in self.needed.iter().chain(self.optional) {
            let is_needed = self.needed.contains(question);
            let answer = match get(path) {
                Err(CloudError::Status { status: 404, .. }) if !is_needed => continue,
                answer => answer?,
            };
            match answer.trim() {
                "" if !is_needed => {}
                value if is_value(value) => {
                    drop(attributes.insert((*attribute).to_owned(), value.to_owned()))
                }
                _ => return Err(UNREADABLE),
            }
        }
        Ok(attributes)
    }
}

/// False for the page with which some other server answers every path.
fn is_value(text: &str) -> bool {
    (1..=VALUE_MAX).contains(&text.len()) && !text.contains(|c: char| c.is_control() || c == '<' || c == '{')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_optional_value_that_the_machine_lacks_is_left_out() {
        let with = |id: &str, status| {
            AWS.ask(&|path| match path {
                "instance-id" => Ok(id.to_owned()),
                _ => Err(CloudError::Status { status, code: None }),
            })
        };
        assert_eq!(Vec::from_iter(with("i-1\n", 404).unwrap().into_values()), ["i-1"]);
        for (id, status) in [("i-1", 429), ("", 404), ("<html>", 404), (&"i".repeat(300), 404)] {
            assert!(with(id, status).is_err(), "{id} {status}");
        }
    }
}
