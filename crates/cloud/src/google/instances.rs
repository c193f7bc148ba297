//! Asks Compute Engine for the addresses of the instances that have a network tag or a label.

use std::time::Instant;

use serde_json::Value;
use transport::outbound::Body;
use url::Url;

use super::token::{Scope, ask_metadata, metadata_of_machine, token};
use crate::http::{Call, below, escaped};
use crate::{CloudError, pages};

/// Zones that are asked at a time. A project without a pattern has more than a hundred.
const AT_ONCE: usize = 16;
const INSTANCE_FIELDS: &str = "items(status,tags/items,labels,networkInterfaces/networkIP),nextPageToken";

/// A search for instances of Compute Engine.
#[derive(Clone)]
pub struct Instances {
    /// Empty for the machine's own.
    pub(crate) project: String,
    /// Empty for all zones.
    pub(crate) zone_pattern: String,
    pub(crate) tag: Option<String>,
    pub(crate) label: Option<(String, String)>,
    pub(crate) key_file: Option<String>,
    pub(crate) endpoint: Url,
}

/// A project, and what a request for it needs.
struct Project {
    url: Url,
    authorization: String,
    deadline: Instant,
}

impl Instances {
    pub fn addresses(&self, deadline: Instant) -> Result<Vec<String>, CloudError> {
        let project = &self.open_project(deadline)?;
        let filter = if self.zone_pattern.is_empty() {
            String::new()
        } else {
            format!("name eq {}", self.zone_pattern)
        };
        let zones =
            project.list("zones", &filter, "items(name),nextPageToken", &|zone| zone["name"].as_str())?;
        if zones.is_empty() {
            return Err(CloudError::Setting("zone_pattern matches no zone".to_owned()));
        }
        let in_zone = |zone: &str| {
            let path = format!("zones/{}/instances", escaped(zone));
            project.list(&path, "", INSTANCE_FIELDS, &|instance| self.address_of(instance))
        };
        let (mut found, mut failure) = (Vec::new(), None);
        // Each thread has a share of the zones, so one that hangs holds up few others.
        std::thread::scope(|scope| {
            let ask = |share: &[String]| share.iter().map(|zone| in_zone(zone)).collect::<Vec<_>>();
            let shares = zones.chunks(zones.len().div_ceil(AT_ONCE));
            let threads: Vec<_> = shares.map(|share| scope.spawn(move || ask(share))).collect();
            for answer in threads.into_iter().flat_map(|thread| thread.join().unwrap_or_default()) {
                match answer {
                    Ok(addresses) => found.extend(addresses),
                    Err(error) => failure = Some(error),
                }
            }
        });
        // A zone that is down must not hide the servers in the others.
        failure.filter(|_| found.is_empty()).map_or(Ok(found), Err)
    }

    fn open_project(&self, deadline: Instant) -> Result<Project, CloudError> {
        let metadata = metadata_of_machine();
        let name = match self.project.as_str() {
            "" => ask_metadata(&metadata, "project/project-id")
                .map_err(|error| error.during(format!("get the machine's project from {metadata}")))?,
            name => name.to_owned(),
        };
        let missing = "there is no token: give the machine a service account, or set credentials_file";
        let token = token(self.key_file.as_deref(), Some(&metadata), Scope::ReadInstances)?
            .ok_or_else(|| CloudError::Setting(missing.to_owned()))?;
        let url = below(&self.endpoint, &format!("compute/v1/projects/{}", escaped(name.trim())), &[]);
        Ok(Project { url, authorization: format!("Bearer {token}"), deadline })
    }

    fn address_of<'a>(&self, instance: &'a Value) -> Option<&'a str> {
        let tags = || instance["tags"]["items"].as_array().into_iter().flatten();
        let is_wanted = self.tag.as_ref().is_none_or(|wanted| tags().any(|tag| tag == wanted))
            && self.label.as_ref().is_none_or(|(key, value)| instance["labels"][key] == *value)
            // A stopped instance keeps its address, and each call to it would wait for its timeout.
            && !matches!(instance["status"].as_str(), Some("TERMINATED" | "SUSPENDED"));
        instance["networkInterfaces"][0]["networkIP"].as_str().filter(|_| is_wanted)
    }
}

impl Project {
    fn list(
        &self,
        path: &str,
        filter: &str,
        fields: &str,
        pick: &dyn Fn(&Value) -> Option<&str>,
    ) -> Result<Vec<String>, CloudError> {
        let found = pages::all(&|next| {
            let url = below(&self.url, path, &[("fields", fields), ("filter", filter), ("pageToken", next)]);
            let call = Call::new("GET", url, self.deadline).with("authorization", &self.authorization);
            super::page(&call.send(Body::None)?, pick)
        });
        found.map_err(|error| error.during(format!("list {}/{path}", self.url)))
    }
}
