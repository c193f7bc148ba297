//! Reads what the proxy needs from a certificate.

use model::mesh::datacenter_and_service_of;
use x509_parser::extensions::GeneralName;
use x509_parser::oid_registry::OID_NIST_EC_P521;
use x509_parser::parse_x509_certificate;

pub(super) struct Leaf {
    pub(super) datacenter: String,
    pub(super) service: String,
    /// Empty if it names none.
    pub(super) namespace: String,
    pub(super) is_valid_now: bool,
    /// Seconds since 1970.
    pub(super) valid_until: u64,
}

impl Leaf {
    /// `None` if it names no service of this mesh.
    pub(super) fn parse(der: &[u8], trust_domain: &str) -> Option<Leaf> {
        let (_, leaf) = parse_x509_certificate(der).ok()?;
        let names = &leaf.subject_alternative_name().ok()??.value.general_names;
        let (datacenter, service) = names.iter().find_map(|name| match name {
            GeneralName::URI(uri) => datacenter_and_service_of(uri, trust_domain),
            _ => None,
        })?;
        let namespace = leaf.subject().iter_organizational_unit().find_map(|unit| unit.as_str().ok());
        Some(Leaf {
            namespace: namespace.unwrap_or_default().to_owned(),
            datacenter: datacenter.to_owned(),
            service: service.to_owned(),
            is_valid_now: leaf.validity().is_valid(),
            valid_until: leaf.validity().not_after.timestamp().unsigned_abs(),
        })
    }
}

/// The name of the certificate's curve, if Consul offers it and `ring` lacks it.
pub(super) fn unsupported_curve(der: &[u8]) -> Option<&'static str> {
    let (_, certificate) = parse_x509_certificate(der).ok()?;
    let curve = certificate.public_key().algorithm.parameters.as_ref()?.as_oid().ok()?;
    (curve == OID_NIST_EC_P521)
        .then_some("P-521")
        .or((curve.to_id_string() == "1.3.132.0.33").then_some("P-224"))
}
