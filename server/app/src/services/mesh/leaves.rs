//! Roots and leaves as Consul's API shows them, and who gets a leaf.

use acl::{Capability, Rights};
use authority::{Key, PublicKey, Signer};
use model::Allocation;
use model::mesh::{Root, is_name};
use serde_json::{Value, json};
use state::State;

use crate::Mesh;
use crate::requests::error::ApiError;

pub(super) const DAY: i64 = 24 * 3_600;
/// How long a leaf lasts from the start of its day.
pub(super) const LEAF_SECONDS: i64 = 3 * DAY;
/// A leaf is valid this long before its day, for nodes whose clock is behind.
const EARLY: i64 = DAY / 2;

/// Whose key a leaf certifies.
pub enum Holder<'a> {
    /// A sidecar, with its public key in hexadecimal.
    WithKey(&'a str),
    /// A caller that gets a key too. Each name gets another.
    Named(&'a str),
}

/// The namespace for which the caller may act as the service, if it may. It is empty for an operator and a free name.
///
/// `alloc` is the caller's own, if it is a task.
pub fn acting_namespace<'a>(
    state: &'a State,
    rights: &Rights,
    alloc: Option<&'a Allocation>,
    name: &str,
) -> Option<&'a str> {
    let owner = state.mesh_owner(name);
    let runs_it = |alloc: &&Allocation| {
        owner.is_none_or(|owner| owner == alloc.namespace)
            && alloc.group().is_some_and(|group| group.mesh_services().any(|service| service.name == name))
    };
    let may_certify = |namespace: &&str| rights.namespace(namespace, &[Capability::MeshCertificate]);
    match (alloc.filter(runs_it), owner) {
        (Some(alloc), _) => Some(&alloc.namespace),
        _ if rights.is_management() => Some(owner.unwrap_or_default()),
        (None, Some(owner)) => Some(owner).filter(may_certify),
        (None, None) => state.namespaces_awaiting(name).find(may_certify),
    }
}

/// When the day began for which a name's leaf is made, in seconds since 1970. Not all leaves are renewed at once.
fn day_start(name: &str, now: i64) -> i64 {
    let offset = name.bytes().fold(0, |sum, byte| (sum * 257 + i64::from(byte)) % DAY);
    now - (now - offset).rem_euclid(DAY)
}

impl Mesh<'_> {
    /// Rises whenever the leaf of this name changes, or for an empty name the roots.
    pub fn certificate_index(self, state: &State, name: &str) -> u64 {
        let stored = state.mesh_authority().map_or(0, |found| found.modify_index).max(state.restored_index());
        stored + (day_start(name, self.now()) / DAY).unsigned_abs()
    }

    /// # Errors
    /// There is no authority, and none can be made.
    pub async fn roots(self) -> Result<Value, ApiError> {
        let (authority, _) = self.authority().await?;
        let former = authority.former.iter().filter(|root| root.trusted.end > day_start("", self.now()));
        let shown = |root: &Root| {
            json!({
                "ID": root.id, "Name": "Drover CA Root Cert", "SigningKeyID": root.id, "RootCert": root.pem,
                "Active": *root == authority.active, "NotBefore": time(root.trusted.start), "NotAfter": time(root.trusted.end),
                "ExternalTrustDomain": authority.trust_domain.trim_end_matches(".consul"), "IntermediateCerts": null,
                "PrivateKeyType": "ec", "PrivateKeyBits": 256,
            })
        };
        let roots: Value = [&authority.active].into_iter().chain(former).map(shown).collect();
        Ok(
            json!({"ActiveRootID": authority.active.id, "TrustDomain": authority.trust_domain, "Roots": roots}),
        )
    }

    /// Today's leaf. `namespace` is the caller's [`acting_namespace`].
    ///
    /// # Errors
    /// As [`Mesh::roots`], or the name or the key is invalid.
    pub async fn leaf(
        self,
        name: &str,
        namespace: &str,
        datacenter: &str,
        holder: Holder<'_>,
    ) -> Result<Value, ApiError> {
        if !is_name(name) {
            return Err(ApiError::BadRequest(format!("{name:?} is not the name of a service")));
        }
        let ((authority, secret), start) = (self.authority().await?, day_start(name, self.now()));
        let signer = Signer { key: Key::from_secret(&secret), trust_domain: authority.trust_domain.clone() };
        let datacenter = api::query::percent_encode(datacenter);
        let uri = format!("spiffe://{}/ns/default/dc/{datacenter}/svc/{name}", signer.trust_domain);
        let valid = start - EARLY..start + LEAF_SECONDS;
        let is_named = authority.plain_until.is_none_or(|until| until < start);
        let sign =
            |key: &PublicKey| signer.leaf(&uri, if is_named { namespace } else { "" }, key, valid.clone());
        let (leaf, key) = match holder {
            Holder::WithKey(key) => (sign(&PublicKey::from_hex(key)?)?, None),
            Holder::Named(holder) => {
                let key = signer.key.derive(&format!("{uri} {start} {holder}"));
                (sign(key.public())?, Some(key.to_pem()))
            }
        };
        Ok(json!({
            "SerialNumber": leaf.serial, "CertPEM": leaf.pem + &authority.cross_signed, "PrivateKeyPEM": key,
            "Service": name, "ServiceURI": uri, "ValidAfter": time(valid.start), "ValidBefore": time(valid.end),
        }))
    }
}

fn time(seconds: i64) -> String {
    jiff::Timestamp::from_second(seconds).unwrap_or_default().to_string()
}
