//! Turns responses in Consul's form into a proxy's settings. One that cannot be decoded changes nothing.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use authority::Key;
use model::mesh::consul::Listed;
use model::mesh::{Callers, Read};
use model::resources::AllocatedPort;
use serde::Deserialize;
use sidecar::settings::Settings;

use super::instances;
use crate::peers::consul::mesh_queries::{Latest, Reply};

/// What one response decides.
pub(super) enum Part {
    Roots,
    /// With the key that the servers certify. Consul's agent makes one itself.
    Leaf(Box<Key>),
    Callers,
    /// Of this upstream.
    Instances(String),
}

/// Why the settings are not whole.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Lack {
    #[error("their source does not answer")]
    NoResponse,
    #[error("{0}")]
    Refused(String),
    /// It has no more detail, because a decoder's error may quote a key.
    #[error("the response to {0} is empty or cannot be decoded; is Connect enabled?")]
    Undecodable(String),
    #[error(transparent)]
    Unusable(#[from] sidecar::TlsError),
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Roots {
    trust_domain: String,
    roots: Vec<Root>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Root {
    root_cert: String,
}

#[derive(Deserialize)]
struct Leaf {
    #[serde(rename = "CertPEM")]
    chain: String,
    #[serde(rename = "PrivateKeyPEM")]
    key: Option<String>,
}

/// Takes in all that is usable, so that nothing holds up a deny. The error is the first lack that has a cause.
pub(super) fn take(
    parts: &[Part],
    latest: Vec<Latest>,
    own_ports: &[AllocatedPort],
    settings: &mut Settings,
) -> Result<(), Lack> {
    let (before, mut lacks) = (settings.credentials.clone(), Vec::new());
    for (part, latest) in parts.iter().zip(latest) {
        let reply = latest.ok_or(Lack::NoResponse).and_then(|result| result.map_err(Lack::Refused));
        let taken = reply.and_then(|reply| {
            part.take(&reply, own_ports, settings)
                .ok_or_else(|| Lack::Undecodable(part.path(&settings.service, true)))
        });
        lacks.extend(taken.err());
    }
    // On the way from Consul to the servers, the roots of one do not fit the leaf of the other.
    if settings.credentials != before
        && let Err(error) = settings.credentials.check()
    {
        settings.credentials = before;
        if lacks.is_empty() {
            lacks.push(error.into());
        }
    }
    lacks.into_iter().min_by_key(|lack| matches!(lack, Lack::NoResponse)).map_or(Ok(()), Err)
}

impl Part {
    /// Below `/v1/`.
    pub(super) fn path(&self, service: &str, of_consul: bool) -> String {
        match self {
            Part::Roots => Read::Roots.to_string(),
            Part::Leaf(key) => {
                Read::Leaf { service, key: (!of_consul).then_some(&key.public().to_hex()) }.to_string()
            }
            Part::Callers => Read::Callers(service).to_string(),
            Part::Instances(name) => Read::Instances(name).to_string(),
        }
    }

    fn take(&self, reply: &Reply, own_ports: &[AllocatedPort], settings: &mut Settings) -> Option<()> {
        let credentials = &mut settings.credentials;
        match self {
            Part::Roots => {
                let found =
                    serde_json::from_str(&reply.json).ok().filter(|found: &Roots| !found.roots.is_empty())?;
                credentials.roots = found.roots.into_iter().map(|root| root.root_cert + "\n").collect();
                credentials.trust_domain = found.trust_domain;
            }
            Part::Leaf(own_key) => {
                let Leaf { chain, key } = serde_json::from_str(&reply.json).ok()?;
                (credentials.chain, credentials.key) = (chain, key.unwrap_or_else(|| own_key.to_pem()));
            }
            Part::Callers => {
                let by_service: BTreeMap<String, Vec<Listed>> = serde_json::from_str(&reply.json).ok()?;
                let local =
                    by_service.get(&settings.service)?.iter().filter(|intention| intention.is_local());
                let mut callers =
                    Callers::of(&settings.service, local.clone().map(Listed::rule), reply.allows_unmatched);
                for (source, owner) in local.clone().filter_map(Listed::allowed_owner) {
                    callers.owners.entry(source.to_owned()).or_insert_with(|| owner.to_owned());
                }
                for rule in local
                    .filter(|intention| intention.has_http_rules() && callers != settings.callers)
                    .map(Listed::rule)
                {
                    tracing::warn!(
                        source = rule.source,
                        destination = rule.destination,
                        "an intention with HTTP rules counts as a deny"
                    );
                }
                settings.callers = callers;
            }
            Part::Instances(name) => {
                let addresses = instances::healthy(serde_json::from_str(&reply.json).ok()?, own_ports);
                settings.instances.insert(name.clone(), addresses);
            }
        }
        Some(())
    }
}
