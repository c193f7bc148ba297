//! Reads the names for which a certificate is valid.

use std::net::IpAddr;
use x509_parser::extensions::GeneralName;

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
