//! Turns answers in Consul's form into a proxy's settings. Pure.

use std::net::IpAddr;

use authority::Key;
use model::mesh::ANY;
use serde_json::Value;
use sidecar::settings::{Callers, Settings};
use sorting::SliceOrder;
use template::ConsulRead;

use super::ports::BRIDGE_TAG;
use crate::task::config::TaskSite;

/// What one answer decides.
pub(super) enum Part {
    Roots,
    /// With the key that the servers certify. Consul's agent makes one itself.
    Leaf(Box<Key>),
    Callers,
    /// Of this upstream.
    Instances(String),
}

impl Part {
    /// Below `/v1/`.
    pub(super) fn path(&self, service: &str, of_consul: bool) -> String {
        match self {
            Part::Roots => ConsulRead::ROOTS.to_owned(),
            Part::Leaf(_) if of_consul => format!("{}{service}", ConsulRead::LEAF),
            Part::Leaf(key) => format!("{}{service}?key={}", ConsulRead::LEAF, key.public().to_hex()),
            Part::Callers => format!("connect/intentions/match?by=destination&name={service}"),
            Part::Instances(name) => format!("{}{name}", ConsulRead::CONNECT),
        }
    }

    pub(super) fn take(
        &self,
        answer: &Value,
        site: &TaskSite,
        settings: &mut Settings,
    ) -> Result<(), String> {
        let credentials = &mut settings.credentials;
        match self {
            Part::Roots if answer["Roots"][0].is_object() => {
                credentials.trust_domain = text(&answer["TrustDomain"]).to_owned();
                credentials.roots =
                    items(&answer["Roots"]).flat_map(|root| [text(&root["RootCert"]), "\n"]).collect();
            }
            Part::Leaf(key) if answer["CertPEM"].is_string() => {
                credentials.chain = text(&answer["CertPEM"]).to_owned();
                credentials.key =
                    answer["PrivateKeyPEM"].as_str().map_or_else(|| key.to_pem(), str::to_owned);
            }
            Part::Callers if answer.is_object() => settings.callers = callers(&answer[&settings.service]),
            Part::Instances(name) if answer.is_array() => {
                let healthy = items(answer)
                    .filter(|one| items(&one["Checks"]).all(|check| check["Status"] != "critical"));
                let mut addresses = Vec::from_iter(healthy.map(|one| address(one, site)));
                addresses.order();
                settings.instances.insert(name.clone(), addresses);
            }
            _ => {
                return Err(format!(
                    "{} has no answer; is Connect enabled?",
                    self.path(&settings.service, true)
                ));
            }
        }
        Ok(())
    }
}

/// The intentions come by precedence. One with HTTP rules has no action, and so denies.
fn callers(intentions: &Value) -> Callers {
    let is_local = |one: &&Value| {
        let places = ["SourceNS", "SourcePartition", "SourcePeer"];
        places.iter().all(|place| ["", "default", ANY].contains(&text(&one[place])))
    };
    let mut callers = Callers { others: true, ..Callers::default() };
    for one in items(intentions).filter(is_local) {
        let allows = one["Action"] == "allow" && one["JWT"].is_null();
        if one["SourceName"] == ANY {
            return Callers { others: allows, ..callers };
        }
        callers.named.entry(text(&one["SourceName"]).to_owned()).or_insert(allows);
    }
    callers
}

fn address(instance: &Value, site: &TaskSite) -> String {
    let (service, number) = (&instance["Service"], |port: &Value| port.as_i64().unwrap_or(0));
    let host = Some(text(&service["Address"]))
        .filter(|own| !own.is_empty())
        .unwrap_or(text(&instance["Node"]["Address"]));
    let (port, inner) = (number(&service["Port"]), &service["TaggedAddresses"][BRIDGE_TAG]);
    // A group cannot reach its own published ports without hairpin mode, nor those on the machine's loopback address.
    if let Some(own) =
        site.alloc.resources.ports.iter().find(|own| own.host_ip == host && i64::from(own.value) == port)
    {
        return gotext::host_port("127.0.0.1", if own.to > 0 { own.to } else { port });
    }
    match inner.is_object() && host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback()) {
        true => gotext::host_port(text(&inner["Address"]), number(&inner["Port"])),
        false => gotext::host_port(host, port),
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_first_intention_for_a_caller_decides_and_http_rules_deny() {
        let callers = super::callers(&serde_json::json!([
            {"SourceName": "web", "Permissions": [{"Action": "allow"}]},
            {"SourceName": "shop", "Action": "allow"},
            {"SourceName": "far", "SourcePeer": "partner", "Action": "allow"},
            {"SourceName": "*", "Action": "deny"},
            {"SourceName": "admin", "Action": "allow"},
        ]));
        assert_eq!(
            ["web", "shop", "far", "admin"].map(|name| callers.allow(name)),
            [false, true, false, false]
        );
    }
}
