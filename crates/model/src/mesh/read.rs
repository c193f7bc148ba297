//! What a node reads about the mesh. Each read travels as a path below Consul's `/v1/`, to Consul or to the servers.

use std::fmt;

pub const ROOTS: &str = "agent/connect/ca/roots";
/// The name of a service follows.
pub const LEAF: &str = "agent/connect/ca/leaf/";
const CALLERS: &str = "connect/intentions/match?by=destination&name=";
const KEPT: &str = "connect/intentions/kept?name=";
const INSTANCES: &str = "health/connect/";
const KEY: &str = "?key=";
const PERMISSION: &str = "?permission";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Read<'a> {
    Roots,
    /// Only the servers take a proxy's public key, in hexadecimal. Without one, the response has a private key.
    Leaf {
        service: &'a str,
        key: Option<&'a str>,
    },
    /// Asks the servers whether the task may have this leaf from Consul.
    MayHaveLeaf(&'a str),
    /// The intentions that match this destination.
    Callers(&'a str),
    /// Asks the servers which callers of this destination Consul may allow.
    KeptDenies(&'a str),
    Instances(&'a str),
}

impl<'a> Read<'a> {
    pub fn parse(path: &'a str) -> Option<Self> {
        let Some(rest) = path.strip_prefix(LEAF) else {
            let callers = path.strip_prefix(CALLERS).map(Read::Callers);
            let instances = path.strip_prefix(INSTANCES).map(Read::Instances);
            let kept = path.strip_prefix(KEPT).map(Read::KeptDenies);
            return callers.or(instances).or(kept).or((path == ROOTS).then_some(Read::Roots));
        };
        Some(match (rest.split_once(KEY), rest.strip_suffix(PERMISSION)) {
            (Some((service, key)), _) => Read::Leaf { service, key: Some(key) },
            (None, Some(service)) => Read::MayHaveLeaf(service),
            (None, None) => Read::Leaf { service: rest, key: None },
        })
    }
}

impl fmt::Display for Read<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Read::Roots => formatter.write_str(ROOTS),
            Read::Leaf { service, key: None } => write!(formatter, "{LEAF}{service}"),
            Read::Leaf { service, key: Some(key) } => write!(formatter, "{LEAF}{service}{KEY}{key}"),
            Read::MayHaveLeaf(service) => write!(formatter, "{LEAF}{service}{PERMISSION}"),
            Read::Callers(service) => write!(formatter, "{CALLERS}{service}"),
            Read::KeptDenies(service) => write!(formatter, "{KEPT}{service}"),
            Read::Instances(service) => write!(formatter, "{INSTANCES}{service}"),
        }
    }
}
