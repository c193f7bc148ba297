//! Makes the certificates of the service mesh in Consul's form (`docs/internals/mesh.md`), and in [`cluster`] those of
//! machines. The same input always gives the same bytes.

pub mod cluster;
mod key;

use std::ops::Range;
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyUsagePurpose, SanType,
};
use sha2::{Digest, Sha256};

pub use key::{Key, PublicKey};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the key is not one of the curve P-256")]
    Key,
    #[error("cannot make the certificate: {0}")]
    Certificate(#[from] rcgen::Error),
}

pub struct Certificate {
    pub pem: String,
    /// Hexadecimal pairs between colons.
    pub serial: String,
}

/// A root with its key. Times are seconds since 1970.
pub struct Signer {
    pub key: Key,
    pub trust_domain: String,
}

impl Signer {
    /// Certifies a root: this one itself, or its successor.
    ///
    /// # Errors
    /// The trust domain is not ASCII.
    pub fn root(&self, of: &PublicKey, valid: Range<i64>) -> Result<Certificate, Error> {
        self.sign(root_params(of), &format!("spiffe://{}", self.trust_domain), of, valid)
    }

    /// Certifies the holder of `key` as the service with this URI. Unless `namespace` is empty, it becomes the
    /// subject's organizational unit, because Consul's readers expect the URI as it is.
    ///
    /// # Errors
    /// The URI is not ASCII.
    pub fn leaf(
        &self,
        uri: &str,
        namespace: &str,
        key: &PublicKey,
        valid: Range<i64>,
    ) -> Result<Certificate, Error> {
        let mut params = leaf_params(uri.rsplit('/').next().unwrap_or_default());
        if !namespace.is_empty() {
            params.distinguished_name.push(DnType::OrganizationalUnitName, namespace);
        }
        self.sign(params, uri, key, valid)
    }

    fn sign(
        &self,
        mut params: CertificateParams,
        uri: &str,
        key: &PublicKey,
        valid: Range<i64>,
    ) -> Result<Certificate, Error> {
        params.subject_alt_names = vec![SanType::URI(uri.try_into()?)];
        sign(params, uri, key, valid, &Issuer::new(root_params(self.key.public()), &self.key))
    }
}

/// `subject` tells this certificate from others for the same key, and goes into its serial number.
fn sign(
    mut params: CertificateParams,
    subject: &str,
    key: &PublicKey,
    valid: Range<i64>,
    issuer: &Issuer<'_, &Key>,
) -> Result<Certificate, Error> {
    let time =
        |seconds: i64| rcgen::date_time_ymd(1970, 1, 1) + Duration::from_secs(seconds.max(0).unsigned_abs());
    let mut serial =
        Sha256::digest(format!("{subject} {} {} {valid:?}", key.id(), issuer.key().public().id()))[..8]
            .to_vec();
    // A serial number is positive, and has no leading zero.
    serial[0] = serial[0] & 0x7f | 0x40;
    params.serial_number = Some(serial.clone().into());
    (params.not_before, params.not_after) = (time(valid.start), time(valid.end));
    params.use_authority_key_identifier_extension = true;
    Ok(Certificate { pem: params.signed_by(key, issuer)?.pem(), serial: with_colons(&serial) })
}

/// Stored roots have these names, so they must not change.
fn root_params(key: &PublicKey) -> CertificateParams {
    ca_params(&format!("Drover mesh {:.23}", key.id()))
}

fn ca_params(common_name: &str) -> CertificateParams {
    let mut params = named(common_name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages =
        vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn leaf_params(common_name: &str) -> CertificateParams {
    let mut params = named(common_name);
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ClientAuth, ExtendedKeyUsagePurpose::ServerAuth];
    params
}

fn named(common_name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, format!("{common_name:.64}"));
    params
}

fn with_colons(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(":")
}
