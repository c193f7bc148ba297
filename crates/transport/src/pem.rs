//! Reads certificates and keys from PEM files. Errors name the file and never quote its content.

use std::fs::File;
use std::path::Path;

use gotext::text_file::TextFile;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use crate::settings::{TlsError, about};

/// Largest file. A bundle of all public authorities has about 250 KiB.
const FILE_BYTES_MAX: u64 = 8 << 20;

/// The certificates of a file, at least one.
///
/// # Errors
/// The file cannot be read, is damaged or has no certificate.
pub fn certificates(path: impl AsRef<Path>) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let path = path.as_ref();
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(read(path)?.as_bytes()).collect();
    match found {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => Err(about(path.display())("no PEM certificate found")),
        Err(_) => Err(about(path.display())("the PEM text is damaged")),
    }
}

/// The first private key of a file: PKCS #8, PKCS #1 or SEC 1.
///
/// # Errors
/// The file cannot be read or has no unencrypted key.
pub fn private_key(path: &str) -> Result<PrivateKeyDer<'static>, TlsError> {
    let key = PrivateKeyDer::from_pem_slice(read(Path::new(path))?.as_bytes());
    key.map_err(|_| about(path)("no unencrypted PEM private key found"))
}

fn read(path: &Path) -> Result<String, TlsError> {
    let file = File::open(path).map_err(about(path.display()))?;
    Ok(TextFile::read(file, FILE_BYTES_MAX).map_err(about(path.display()))?.into_ascii_format())
}
