//! When an agent's certificate and its authority end.

use rustls::pki_types::CertificateDer;
use x509_parser::certificate::X509Certificate;

/// The ends are seconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Expiry {
    /// The earliest end in the agent's chain.
    pub certificate: Option<i64>,
    /// The end of the authority that has issued the chain, or else the earliest of all that are trusted.
    pub authority: Option<i64>,
    /// The whole lifetime of the certificate that ends first, seconds.
    pub lifetime: i64,
}

impl Expiry {
    pub(crate) fn of(chain: &[CertificateDer<'_>], authorities: &[CertificateDer<'_>]) -> Expiry {
        let (chain, authorities) = (parsed(chain), parsed(authorities));
        let end = |one: &X509Certificate<'_>| one.validity().not_after.timestamp();
        // During a rotation the file has another authority too, whose end does not matter to this certificate.
        let issuers = authorities
            .iter()
            .filter(|one| chain.iter().any(|certificate| certificate.issuer() == one.subject()));
        Expiry {
            certificate: chain.iter().map(end).min(),
            lifetime: chain
                .iter()
                .min_by_key(|one| end(one))
                .map_or(0, |one| end(one) - one.validity().not_before.timestamp()),
            authority: issuers.map(end).min().or_else(|| authorities.iter().map(end).min()),
        }
    }
}

fn parsed<'a>(all: &'a [CertificateDer<'_>]) -> Vec<X509Certificate<'a>> {
    all.iter().filter_map(|one| Some(x509_parser::parse_x509_certificate(one).ok()?.1)).collect()
}
