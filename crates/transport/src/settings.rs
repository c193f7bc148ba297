//! An agent's TLS settings, and the protocol versions and cipher suites that they select.

use std::fmt::Display;

use rustls::crypto::{CryptoProvider, ring};
use rustls::{SupportedCipherSuite, SupportedProtocolVersion};

static ONLY_TLS13: &[&SupportedProtocolVersion] = &[&rustls::version::TLS13];

/// The `tls` block, whose keys `docs/reference/configuration.md` explains, and the region in the certificates' names.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    pub region: String,
    pub managed: bool,
    pub http: bool,
    pub rpc: bool,
    pub ca_file: String,
    pub cert_file: String,
    pub key_file: String,
    pub verify_server_hostname: bool,
    pub verify_https_client: bool,
    pub rpc_upgrade_mode: bool,
    pub min_version: String,
    pub cipher_suites: String,
    pub prefer_server_cipher_suites: bool,
}

/// A setting or file that cannot be used. The text names it.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub struct TlsError(pub(crate) String);

/// Prefixes an error with the setting or file that caused it.
pub(crate) fn about<E: Display>(what: impl Display) -> impl FnOnce(E) -> TlsError {
    move |error| TlsError(format!("{what}: {error}"))
}

/// The cryptography behind all connections.
#[expect(deprecated, reason = "the other provider needs cmake and minutes to build")]
pub fn provider() -> CryptoProvider {
    ring::default_provider()
}

impl Settings {
    pub(crate) fn versions(&self) -> Result<&'static [&'static SupportedProtocolVersion], TlsError> {
        match self.min_version.as_str() {
            // TLS 1.2 is the oldest version that rustls has, and satisfies a lower minimum.
            "" | "tls10" | "tls11" | "tls12" => Ok(rustls::ALL_VERSIONS),
            "tls13" => Ok(ONLY_TLS13),
            other => Err(TlsError(format!("tls.tls_min_version: {other:?} is neither tls12 nor tls13"))),
        }
    }

    /// The provider with the chosen suites of TLS 1.2. As in Nomad, those of TLS 1.3 cannot be chosen.
    pub(crate) fn provider(&self) -> Result<CryptoProvider, TlsError> {
        let all = provider();
        if self.cipher_suites.trim().is_empty() {
            return Ok(all);
        }
        let (mut cipher_suites, tls12): (Vec<_>, Vec<_>) =
            all.cipher_suites.iter().copied().partition(|suite| suite.tls13().is_some());
        let name_of = |suite: &SupportedCipherSuite| suite.suite().as_str().unwrap_or_default();
        let unsupported = |name: &str| {
            let known = tls12.iter().map(name_of).collect::<Vec<_>>().join(", ");
            TlsError(format!("tls.tls_cipher_suites: unsupported TLS cipher {name:?}; choose from {known}"))
        };
        // Lists written for Nomad often end with weak suites, which rustls lacks.
        let is_weak = |name: &str| name.contains("_CBC_") || name.starts_with("TLS_RSA_");
        for name in self.cipher_suites.split(',').map(str::trim).filter(|name| !is_weak(name)) {
            // Go names the ChaCha20 suites without their hash.
            let found =
                tls12.iter().find(|suite| matches!(name_of(suite).strip_prefix(name), Some("" | "_SHA256")));
            cipher_suites.push(*found.ok_or_else(|| unsupported(name))?);
        }
        if cipher_suites.iter().all(|suite| suite.tls13().is_some()) {
            return Err(unsupported(&self.cipher_suites));
        }
        Ok(CryptoProvider { cipher_suites, ..all })
    }
}
