//! Makes and reads the certificates of a cluster's machines. See `docs/internals/cluster-ca.md`.

use std::ops::Range;

use rcgen::{CertificateParams, Issuer, SanType};
use x509_parser::extensions::GeneralName;

use crate::{Error, Key, PublicKey, ca_params, leaf_params, sign};

/// Certifies a root: the signer itself, or its successor. Returns PEM.
///
/// # Errors
/// The signature fails.
pub fn root(signer: &Key, of: &PublicKey, valid: Range<i64>) -> Result<String, Error> {
    Ok(sign(root_params(of), "root", of, valid, &issuer(signer))?.pem)
}

/// Certifies a machine under `names`, which are DNS names or IP addresses. Returns PEM.
///
/// # Errors
/// A name or the URI is not ASCII.
pub fn leaf(
    signer: &Key,
    of: &PublicKey,
    names: &[String],
    uri: &str,
    valid: Range<i64>,
) -> Result<String, Error> {
    let mut params = leaf_params(names.first().map_or("", String::as_str));
    params.subject_alt_names = CertificateParams::new(names)?.subject_alt_names;
    params.subject_alt_names.push(SanType::URI(uri.try_into()?));
    Ok(sign(params, &format!("{uri} {names:?}"), of, valid, &issuer(signer))?.pem)
}

/// What a certificate says. Nothing of it has been verified.
pub struct Presented {
    pub key: PublicKey,
    /// Empty if it has none.
    pub uri: String,
    issuer: String,
    signed: Vec<u8>,
    signature: Vec<u8>,
}

impl Presented {
    /// `None` unless the bytes are a certificate in DER for a key of the curve P-256.
    pub fn read(der: &[u8]) -> Option<Presented> {
        let (_, parsed) = x509_parser::parse_x509_certificate(der).ok()?;
        let names = parsed.subject_alternative_name().ok()?;
        let uri = names.iter().flat_map(|names| &names.value.general_names).find_map(|name| match name {
            GeneralName::URI(uri) => Some(*uri),
            _ => None,
        });
        let issuer = parsed.issuer().iter_common_name().find_map(|name| name.as_str().ok());
        Some(Presented {
            key: PublicKey::from_point(&parsed.public_key().subject_public_key.data).ok()?,
            uri: uri.unwrap_or_default().to_owned(),
            issuer: issuer.unwrap_or_default().to_owned(),
            signed: parsed.tbs_certificate.as_ref().to_vec(),
            signature: parsed.signature_value.data.to_vec(),
        })
    }

    /// True if that root itself has signed it, at whatever time.
    pub fn is_signed_by(&self, root: &PublicKey) -> bool {
        self.issuer == root_name(root) && root.has_signed(&self.signed, &self.signature)
    }
}

fn issuer(signer: &Key) -> Issuer<'static, &Key> {
    Issuer::new(root_params(signer.public()), signer)
}

fn root_params(key: &PublicKey) -> CertificateParams {
    ca_params(&root_name(key))
}

/// Stored roots have these names, so they must not change.
fn root_name(key: &PublicKey) -> String {
    format!("Drover cluster CA {:.16}", key.pin())
}
