//! What `tls ca create` and `tls cert create` share: validity, names and the pair of output files.

use crate::console::Failure;
use rcgen::{CertificateParams, DistinguishedName};
use rustls::pki_types::DnsName;
use std::fs::File;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::time::{Duration, SystemTime};

const DAYS_MAX: u32 = 100 * 366;
/// A certificate is valid from this long ago, so that a machine whose clock is behind accepts it.
const CLOCK_SKEW: Duration = Duration::from_secs(5 * 60);

/// The parameters of a certificate without names that is valid for `days`.
pub(super) fn valid_for(days: u32) -> Result<CertificateParams, Failure> {
    if !(1..=DAYS_MAX).contains(&days) {
        return Err(Failure::new(format!("-days must be 1 to {DAYS_MAX}, got {days}")));
    }
    let (mut params, now) = (CertificateParams::default(), SystemTime::now());
    params.not_before = (now - CLOCK_SKEW).into();
    params.not_after = (now + Duration::from_hours(24) * days).into();
    params.distinguished_name = DistinguishedName::new();
    params.use_authority_key_identifier_extension = true;
    Ok(params)
}

pub(super) fn check_dns_name(flag: &str, name: &str) -> Result<(), Failure> {
    // The suffix allows a name that ends in digits, as a region may.
    let checked = DnsName::try_from(format!("{name}.nomad"));
    checked.map(drop).map_err(|_| Failure::new(format!("{flag}: {name:?} is not a valid DNS name")))
}

pub(super) fn failed(error: impl std::fmt::Display) -> Failure {
    Failure::new(format!("Error creating the certificate: {error}"))
}

/// Writes `<stem>.pem`, and `<stem>-key.pem` for its owner only. Writes neither if one exists.
pub(super) fn save(stem: &str, noun: &str, certificate: &str, key: &str) -> Result<(), Failure> {
    let files = [
        (format!("{stem}.pem"), "file", certificate, 0o644),
        (format!("{stem}-key.pem"), "key file", key, 0o600),
    ];
    if let Some((path, kind, ..)) = files.iter().find(|(path, ..)| Path::new(path).exists()) {
        return Err(Failure::new(format!("{noun} {kind} '{path}' already exists")));
    }
    files.iter().try_for_each(|(path, _, text, mode)| {
        let file = File::options().write(true).create_new(true).mode(*mode).open(path);
        let written = file.and_then(|mut file| file.write_all(text.as_bytes()));
        written.map_err(|error| Failure::new(format!("Error writing {path}: {error}")))
    })
}
