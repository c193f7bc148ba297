//! The handshake of a machine that joins or renews. It proves the machine's key, and checks neither the issuer nor
//! the dates of its certificate. See `docs/internals/cluster-ca.md`.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerifier};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{NoServerSessionStorage, ResolvesServerCert};
use rustls::version::TLS13;
use rustls::{ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::verifier::{Check, Verifier};
use crate::{Role, provider};

/// The name in ALPN.
pub(crate) const PROTOCOL: &[u8] = b"drover-enroll/1";

/// Connects from `source` if that can reach the address, because a node's certificate gets the address that the server
/// sees.
///
/// # Errors
/// The address cannot be reached.
pub async fn dial(source: IpAddr, address: &str) -> io::Result<TcpStream> {
    match tokio::time::timeout(crate::CONNECT_LIMIT, crate::dial::dial_from(source, address)).await {
        Ok(Ok(tcp)) => Ok(tcp),
        _ => crate::dial(address).await,
    }
}

/// A connection to a peer that has not been verified yet.
pub struct Connection(TlsStream<TcpStream>);

impl Connection {
    /// # Errors
    /// The key cannot be used, the handshake fails, or the peer takes no enrollments.
    pub async fn open(tcp: TcpStream, chain_pem: &str, key_pem: &str) -> io::Result<Connection> {
        let key = PrivateKeyDer::from_pem_slice(key_pem.as_bytes()).map_err(io::Error::other)?;
        let configure = || {
            ClientConfig::builder_with_provider(provider().into())
                .with_protocol_versions(&[&TLS13])?
                .dangerous()
                .with_custom_certificate_verifier(Verifier::new(Vec::new(), Check::Nothing)?)
                .with_client_auth_cert(certificates(chain_pem), key)
        };
        let mut config = configure().map_err(io::Error::other)?;
        config.alpn_protocols = vec![PROTOCOL.to_vec()];
        let stream = TlsConnector::from(Arc::new(config)).connect(any_name(), tcp).await?;
        if stream.get_ref().1.alpn_protocol() != Some(PROTOCOL) {
            return Err(io::Error::other("it speaks TLS, but lets no machine join"));
        }
        Ok(Connection(stream))
    }

    /// True if one of these CAs has certified the peer as a server.
    pub fn is_server_of(&self, ca_pem: &str) -> bool {
        self.is_certified_by(certificates(ca_pem))
    }

    /// The same for the CAs in the peer's own chain that the caller recognizes.
    pub fn is_server_below(&self, is_trusted: impl Fn(&[u8]) -> bool) -> bool {
        self.is_certified_by(self.chain().iter().skip(1).filter(|ca| is_trusted(ca)).cloned().collect())
    }

    pub fn into_stream(self) -> TlsStream<TcpStream> {
        self.0
    }

    fn chain(&self) -> &[CertificateDer<'static>] {
        self.0.get_ref().1.peer_certificates().unwrap_or_default()
    }

    /// Verifies the chain at the start of its validity, because either clock may be wrong.
    fn is_certified_by(&self, trusted: Vec<CertificateDer<'static>>) -> bool {
        let Some((leaf, rest)) = self.chain().split_first() else { return false };
        let Ok((_, parsed)) = x509_parser::parse_x509_certificate(leaf) else { return false };
        let start = Duration::from_secs(parsed.validity().not_before.timestamp().unsigned_abs());
        let verified = Verifier::new(trusted, Check::Issuer).and_then(|verifier| {
            verifier.verify_server_cert(leaf, rest, &any_name(), &[], UnixTime::since_unix_epoch(start))
        });
        // A joining machine does not know the region yet, so every server is foreign to it.
        verified.is_ok() && Role::of(leaf, "") == Role::ForeignServer
    }
}

pub(crate) fn server_config(own: Arc<dyn ResolvesServerCert>) -> Result<Arc<ServerConfig>, Error> {
    let mut config = ServerConfig::builder_with_provider(provider().into())
        .with_protocol_versions(&[&TLS13])?
        .with_client_cert_verifier(Arc::new(AnyKey(Verifier::new(Vec::new(), Check::Nothing)?)))
        .with_cert_resolver(own);
    config.alpn_protocols = vec![PROTOCOL.to_vec()];
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(Arc::new(config))
}

fn certificates(pem: &str) -> Vec<CertificateDer<'static>> {
    CertificateDer::pem_slice_iter(pem.as_bytes()).map_while(Result::ok).collect()
}

fn any_name() -> ServerName<'static> {
    std::net::Ipv4Addr::LOCALHOST.into()
}

/// Requires a certificate, and verifies only that the caller holds its key.
#[derive(Debug)]
struct AnyKey(Arc<Verifier>);

impl ClientCertVerifier for AnyKey {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
