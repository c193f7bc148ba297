//! Reads the names for which a certificate is valid, and judges the certificate of a site.

use std::net::IpAddr;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use x509_parser::extensions::{GeneralName, ParsedExtension};

/// The first certificate of a chain. The times are seconds since 1970.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leaf {
    /// In hexadecimal digits.
    pub serial: String,
    pub not_before: i64,
    pub not_after: i64,
    /// Its name in a CA's renewal information (RFC 9773). Empty if it does not name its issuer's key.
    pub renewal_id: String,
}

/// Why a proxy cannot serve a host with a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Damage {
    #[error("the certificate cannot be read")]
    Certificate,
    #[error("the key cannot be read, or is not the certificate's")]
    Key,
    #[error("the certificate is for other names")]
    Name,
}

impl Leaf {
    pub fn of(certificate: &CertificateDer<'_>) -> Option<Leaf> {
        let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
        let issuer = parsed.iter_extensions().find_map(|extension| match extension.parsed_extension() {
            ParsedExtension::AuthorityKeyIdentifier(issuer) => issuer.key_identifier.as_ref(),
            _ => None,
        });
        let encode = |bytes| BASE64_URL_SAFE_NO_PAD.encode(bytes);
        Some(Leaf {
            serial: format!("{:X}", parsed.serial),
            not_before: parsed.validity().not_before.timestamp(),
            not_after: parsed.validity().not_after.timestamp(),
            renewal_id: issuer
                .map(|key| format!("{}.{}", encode(key.0), encode(parsed.raw_serial())))
                .unwrap_or_default(),
        })
    }

    /// Checks a chain and its key in PEM for a host. It does not judge the issuer or the times.
    ///
    /// # Errors
    /// A proxy could not serve the host with them.
    pub fn of_site(host: &str, chain: &str, key: &str) -> Result<Leaf, Damage> {
        // A reader of PEM skips what lies between the blocks, but a proxy may take a brace for its own syntax.
        let chain: Result<Vec<_>, _> = if chain.contains('{') {
            Ok(Vec::new())
        } else {
            CertificateDer::pem_slice_iter(chain.as_bytes()).collect()
        };
        let chain = chain.map_err(|_| Damage::Certificate)?;
        let first = chain.first().ok_or(Damage::Certificate)?;
        let leaf = Leaf::of(first).ok_or(Damage::Certificate)?;
        let parsed = ParsedCertificate::try_from(first).map_err(|_| Damage::Certificate)?;
        let name = ServerName::try_from(host).map_err(|_| Damage::Name)?;
        rustls::client::verify_server_name(&parsed, &name).map_err(|_| Damage::Name)?;
        let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).ok().filter(|_| !key.contains('{'));
        CertifiedKey::from_der(chain, key.ok_or(Damage::Key)?, &crate::provider())
            .map_err(|_| Damage::Key)?;
        Ok(leaf)
    }
}

/// The host names and addresses of the first certificate in a PEM file. A file that cannot be read has none.
pub fn names_in(file: &str) -> Vec<String> {
    let names = || {
        let certificates = crate::pem::certificates(file).ok()?;
        let (_, parsed) = x509_parser::parse_x509_certificate(certificates.first()?).ok()?;
        let all = &parsed.subject_alternative_name().ok()??.value.general_names;
        Some(all.iter().filter_map(|name| dns_name(name).or_else(|| ip_address(name))).collect())
    };
    names().unwrap_or_default()
}

/// The name, if it is that of a host.
pub fn dns_name(name: &GeneralName<'_>) -> Option<String> {
    let GeneralName::DNSName(name) = name else { return None };
    Some((*name).to_owned())
}

/// The name, if it is an address.
pub fn ip_address(name: &GeneralName<'_>) -> Option<String> {
    let GeneralName::IPAddress(bytes) = *name else { return None };
    let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    Some(v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()?.to_string())
}
