//! TLS for callers that are not agents: the command line and health checks.

use std::io;
use std::sync::{Arc, OnceLock};

use rustls::ClientConfig;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, ServerName};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::pem;
use crate::settings::{TlsError, about, provider};
use crate::verifier::{Check, Verifier};

/// The host's trust store, loaded once.
static HOST_AUTHORITIES: OnceLock<Arc<dyn ServerCertVerifier>> = OnceLock::new();

/// What a caller trusts and presents. An empty text means unset. The default trusts the host's authorities.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClientTls {
    /// A file of authorities.
    pub ca_cert: String,
    /// A directory of such files, used if `ca_cert` is unset.
    pub ca_path: String,
    pub client_cert: String,
    pub client_key: String,
    /// The name to ask for and verify in place of the host's.
    pub server_name: String,
    /// Accept any certificate.
    pub skip_verify: bool,
}

impl ClientTls {
    /// Reads the files and performs the handshake with `host`. `protocol` is the ALPN name, or empty.
    ///
    /// # Errors
    /// A file cannot be used, or the handshake fails.
    pub async fn connect(
        &self,
        tcp: TcpStream,
        host: &str,
        protocol: &[u8],
    ) -> io::Result<TlsStream<TcpStream>> {
        let name =
            if self.server_name.is_empty() { host.trim_matches(['[', ']']) } else { &self.server_name };
        let server = ServerName::try_from(name.to_owned())
            .map_err(|_| io::Error::other(format!("{name:?} is not a valid server name")))?;
        // A new configuration resumes no session, which would hide a certificate that has expired since.
        let mut config = self.config().map_err(io::Error::other)?;
        config.alpn_protocols = Vec::from_iter((!protocol.is_empty()).then(|| protocol.to_vec()));
        TlsConnector::from(Arc::new(config)).connect(server, tcp).await
    }

    fn config(&self) -> Result<ClientConfig, TlsError> {
        let config =
            ClientConfig::builder_with_provider(provider().into()).with_safe_default_protocol_versions();
        let config = config
            .map_err(about("TLS versions"))?
            .dangerous()
            .with_custom_certificate_verifier(self.verifier()?);
        match (self.client_cert.as_str(), self.client_key.as_str()) {
            ("", "") => Ok(config.with_no_client_auth()),
            ("", _) | (_, "") => Err(TlsError("Both client cert and client key must be provided".to_owned())),
            (cert, key) => config
                .with_client_auth_cert(pem::certificates(cert)?, pem::private_key(key)?)
                .map_err(about(format!("{key} cannot be used with {cert}"))),
        }
    }

    fn verifier(&self) -> Result<Arc<dyn ServerCertVerifier>, TlsError> {
        let (trusted, check) = match (self.ca_cert.as_str(), self.ca_path.as_str()) {
            _ if self.skip_verify => (Vec::new(), Check::Nothing),
            ("", "") => return host_authorities(),
            ("", directory) => {
                (certificates_in(directory).map_err(about("Error loading CA Path"))?, Check::IssuerAndName)
            }
            (file, _) => {
                (pem::certificates(file).map_err(about("Error loading CA File"))?, Check::IssuerAndName)
            }
        };
        Ok(Verifier::new(trusted, check).map_err(about("Error loading CA File"))?)
    }
}

fn host_authorities() -> Result<Arc<dyn ServerCertVerifier>, TlsError> {
    if let Some(known) = HOST_AUTHORITIES.get() {
        return Ok(Arc::clone(known));
    }
    let read = rustls_platform_verifier::Verifier::new(provider().into())
        .map_err(about("the host's trust store"))?;
    Ok(Arc::clone(HOST_AUTHORITIES.get_or_init(|| Arc::new(read))))
}

/// The certificates in a directory's files. Files without any, such as keys, are skipped.
fn certificates_in(directory: &str) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let paths = std::fs::read_dir(directory).map_err(about(directory))?.flatten().map(|entry| entry.path());
    let found: Vec<_> = paths.filter(|path| path.is_file()).flat_map(pem::certificates).flatten().collect();
    if found.is_empty() { Err(about(directory)("no PEM certificate found")) } else { Ok(found) }
}
