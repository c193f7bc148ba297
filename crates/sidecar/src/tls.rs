//! Consul's mutual TLS: both sides show a leaf of a known root, whose URI names their service.

mod verifier;

use std::io;
use std::sync::Arc;

use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{Acceptor, NoServerSessionStorage, VerifierBuilderError, WebPkiClientVerifier};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::{LazyConfigAcceptor, TlsConnector, TlsStream};
use x509_parser::extensions::GeneralName;

use crate::refusal::PROTOCOL;
use crate::settings::Credentials;
use crate::wire::Wire;

#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("a certificate or the key cannot be read: {0}")]
    Pem(#[from] pem::Error),
    #[error("a certificate or the key cannot be used: {0}")]
    Rustls(#[from] rustls::Error),
    #[error("the roots cannot be used: {0}")]
    Roots(#[from] VerifierBuilderError),
}

#[derive(Clone)]
pub(crate) struct Tls {
    trust_domain: Arc<str>,
    /// For other callers and for Drover's. A server with ALPN names refuses a caller that offers only others.
    servers: [Arc<ServerConfig>; 2],
    client: Arc<ClientConfig>,
}

/// A connection to a peer who has proved its name.
pub(crate) struct Secured {
    pub(crate) stream: Box<TlsStream<Wire>>,
    pub(crate) service: String,
    pub(crate) is_drover: bool,
}

impl Tls {
    pub(crate) fn new(given: &Credentials) -> Result<Tls, TlsError> {
        let certificates =
            |text: &str| CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>();
        let (chain, key) =
            (certificates(&given.chain)?, PrivateKeyDer::from_pem_slice(given.key.as_bytes())?);
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates(&given.roots)?);
        #[expect(deprecated, reason = "the rest of the program uses ring too")]
        let (roots, provider) = (Arc::new(roots), Arc::new(rustls::crypto::ring::default_provider()));
        let mut server = ServerConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(
                WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone()).build()?,
            )
            .with_single_cert(chain.clone(), key.clone_key())?;
        // A resumed session would outlast its certificate.
        (server.session_storage, server.send_tls13_tickets) = (Arc::new(NoServerSessionStorage {}), 0);
        let mut for_drover = server.clone();
        for_drover.alpn_protocols = vec![PROTOCOL.to_vec()];
        let verifier = verifier::AnyName { roots, algorithms: provider.signature_verification_algorithms };
        let mut client = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_auth_cert(chain, key)?;
        client.resumption = rustls::client::Resumption::disabled();
        // Consul's proxy has only the name `h2`. Go refuses a caller without a common name, unless that offers HTTP/1.1.
        client.alpn_protocols = vec![PROTOCOL.to_vec(), b"http/1.1".to_vec()];
        Ok(Tls {
            trust_domain: given.trust_domain.as_str().into(),
            servers: [server, for_drover].map(Arc::new),
            client: Arc::new(client),
        })
    }

    pub(crate) async fn accept(&self, stream: TcpStream) -> io::Result<Secured> {
        let begun = LazyConfigAcceptor::new(Acceptor::default(), Wire::new(stream)).await?;
        let is_drover =
            begun.client_hello().alpn().is_some_and(|mut names| names.any(|name| name == PROTOCOL));
        self.secured(begun.into_stream(self.servers[usize::from(is_drover)].clone()).await?.into())
    }

    /// The caller must compare the peer's service with the one that it wants.
    pub(crate) async fn connect(&self, stream: TcpStream) -> io::Result<Secured> {
        let name = stream.peer_addr()?.ip().into();
        self.secured(TlsConnector::from(self.client.clone()).connect(name, Wire::new(stream)).await?.into())
    }

    fn secured(&self, mut stream: TlsStream<Wire>) -> io::Result<Secured> {
        let (wire, session) = stream.get_mut();
        let service = session.peer_certificates().and_then(|chain| self.service_of(chain.first()?));
        let service =
            service.ok_or_else(|| io::Error::other("its certificate names no service of this mesh"))?;
        wire.trust()?;
        Ok(Secured {
            is_drover: session.alpn_protocol() == Some(PROTOCOL),
            stream: Box::new(stream),
            service,
        })
    }

    fn service_of(&self, leaf: &[u8]) -> Option<String> {
        let (_, leaf) = x509_parser::parse_x509_certificate(leaf).ok()?;
        leaf.subject_alternative_name().ok()??.value.general_names.iter().find_map(|name| match name {
            GeneralName::URI(uri) => model::mesh::service_of(uri, &self.trust_domain).map(str::to_owned),
            _ => None,
        })
    }
}
