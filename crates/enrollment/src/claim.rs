//! What a certificate says about its machine.

use authority::PublicKey;
use authority::cluster::Presented;
use model::NodeId;
use model::machine::{CaRoot, ClusterCa, Machine};

const URI_PREFIX: &str = "drover://machine/";

/// The handshake has proved the key, and so the id. The rest counts only if the certificate has an [`Claim::issuer`].
pub struct Claim {
    /// A machine that has not joined yet has only its id here.
    pub machine: Machine,
    certificate: Presented,
}

impl Claim {
    /// `None` unless the bytes are a certificate in DER for a key of the kind that machines have.
    pub fn read(der: &[u8]) -> Option<Claim> {
        let certificate = Presented::read(der)?;
        let machine =
            Machine { id: machine_id(&certificate.key), ..from_uri(&certificate.uri).unwrap_or_default() };
        Some(Claim { machine, certificate })
    }

    pub fn key(&self) -> &PublicKey {
        &self.certificate.key
    }

    /// The root that has signed the certificate.
    pub fn issuer<'a>(&self, ca: &'a ClusterCa) -> Option<&'a CaRoot> {
        let has_signed = |root: &&CaRoot| {
            PublicKey::from_hex(&root.public_key).is_ok_and(|key| self.certificate.is_signed_by(&key))
        };
        ca.roots.iter().find(has_signed)
    }
}

pub fn machine_id(key: &PublicKey) -> NodeId {
    let digest = key.digest();
    NodeId(uuid::Builder::from_random_bytes(std::array::from_fn(|at| digest[at])).into_uuid())
}

pub(crate) fn uri(Machine { role, join_index, node_pool, name, .. }: &Machine) -> String {
    format!("{URI_PREFIX}{role}/{join_index}/{node_pool}/{name}")
}

fn from_uri(uri: &str) -> Option<Machine> {
    let mut parts = uri.strip_prefix(URI_PREFIX)?.split('/');
    Some(Machine {
        role: parts.next()?.parse().ok()?,
        join_index: parts.next()?.parse().ok()?,
        node_pool: parts.next()?.to_owned(),
        name: parts.next()?.to_owned(),
        ..Machine::default()
    })
}
