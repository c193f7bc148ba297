//! Consul's mutual TLS: both sides show a leaf of a known root, whose URI names their service.

mod calling;
mod certificate;
mod verifier;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::{
    Acceptor, NoServerSessionStorage, ServerSessionMemoryCache, VerifierBuilderError, WebPkiClientVerifier,
};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::{LazyConfigAcceptor, TlsStream};

use crate::refusal::PROTOCOL;
use crate::settings::Credentials;
use crate::wire::Wire;
use certificate::{Leaf, unsupported_curve};

/// The sessions that callers can resume. Each takes about a kilobyte.
const SESSIONS: usize = 256;

#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("a certificate or the key cannot be read: {0}")]
    Pem(#[from] pem::Error),
    #[error("a certificate or the key cannot be used: {0}")]
    Rustls(#[from] rustls::Error),
    #[error("the roots cannot be used: {0}")]
    Roots(#[from] VerifierBuilderError),
    #[error("the mesh's CA has a {0} key, which is not supported; give it a P-256, P-384 or RSA key")]
    Curve(&'static str),
    #[error("the certificate names no service of this mesh")]
    NoService,
}

/// One set of credentials. Sessions do not outlast it.
pub(crate) struct Tls {
    /// Rises when all roots are replaced at once, which ends the connections that they have vouched for. A rotation keeps
    /// the former root for days, so its connections stay.
    pub(crate) era: u64,
    roots: Arc<RootCertStore>,
    trust_domain: String,
    datacenter: String,
    /// For other callers and for Drover's. A server with ALPN names refuses a caller that offers only others.
    servers: [Arc<ServerConfig>; 2],
    client: ClientConfig,
    /// By address, the configuration that suits an instance, with its sessions.
    instances: Mutex<BTreeMap<String, Arc<ClientConfig>>>,
}

/// A connection to a peer who has proved its name.
pub(crate) struct Secured {
    pub(crate) stream: Box<TlsStream<Wire>>,
    pub(crate) service: String,
    pub(crate) namespace: String,
    pub(crate) is_drover: bool,
    pub(crate) era: u64,
}

impl Tls {
    pub(crate) fn new(given: &Credentials) -> Result<Tls, TlsError> {
        let certificates =
            |text: &str| CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>();
        let (chain, trusted) = (certificates(&given.chain)?, certificates(&given.roots)?);
        let (leaf, issuers) = chain.split_first().ok_or(TlsError::NoService)?;
        let own = Leaf::parse(leaf, &given.trust_domain).ok_or(TlsError::NoService)?;
        let key = PrivateKeyDer::from_pem_slice(given.key.as_bytes())?;
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(trusted.iter().cloned());
        #[expect(deprecated, reason = "the rest of the program uses ring too")]
        let (roots, provider) = (Arc::new(roots), Arc::new(rustls::crypto::ring::default_provider()));
        let of_callers =
            WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone()).build()?;
        let valid_at = UnixTime::since_unix_epoch(Duration::from_secs(own.valid_until));
        // A former root with such a key does no harm.
        if let Some(curve) = issuers.iter().chain(&trusted).find_map(|ca| unsupported_curve(ca))
            && of_callers.verify_client_cert(leaf, issuers, valid_at).is_err()
        {
            return Err(TlsError::Curve(curve));
        }
        let mut server = ServerConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(of_callers)
            .with_single_cert(chain.clone(), key.clone_key())?;
        (server.session_storage, server.send_tls13_tickets) = (Arc::new(NoServerSessionStorage {}), 0);
        let mut for_drover = server.clone();
        for_drover.alpn_protocols = vec![PROTOCOL.to_vec()];
        (for_drover.session_storage, for_drover.send_tls13_tickets) =
            (ServerSessionMemoryCache::new(SESSIONS), 1);
        let verifier = verifier::AnyName {
            roots: roots.clone(),
            algorithms: provider.signature_verification_algorithms,
        };
        // rustls chooses P-384 whenever a caller offers it, and that takes most of a handshake's time. The leaves have only
        // the strength of P-256.
        let mut offered = Arc::unwrap_or_clone(provider);
        offered.kx_groups.retain(|group| group.name() != rustls::NamedGroup::secp384r1);
        let mut client = ClientConfig::builder_with_provider(offered.into())
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_auth_cert(chain, key)?;
        client.resumption = rustls::client::Resumption::disabled();
        client.alpn_protocols = vec![PROTOCOL.to_vec()];
        Ok(Tls {
            era: 0,
            roots,
            trust_domain: given.trust_domain.clone(),
            datacenter: own.datacenter,
            servers: [server, for_drover].map(Arc::new),
            client,
            instances: Mutex::default(),
        })
    }

    pub(crate) fn successor(&self, given: &Credentials) -> Result<Tls, TlsError> {
        let new = Tls::new(given)?;
        let keeps_a_root = new.roots.roots.iter().any(|root| self.roots.roots.contains(root));
        Ok(Tls { era: self.era + u64::from(!keeps_a_root), ..new })
    }

    pub(crate) async fn accept(&self, stream: TcpStream) -> io::Result<Secured> {
        let begun = LazyConfigAcceptor::new(Acceptor::default(), Wire::new(stream)).await?;
        let is_drover =
            begun.client_hello().alpn().is_some_and(|mut names| names.any(|name| name == PROTOCOL));
        self.secured(begun.into_stream(self.servers[usize::from(is_drover)].clone()).await?.into())
    }

    fn secured(&self, mut stream: TlsStream<Wire>) -> io::Result<Secured> {
        let (wire, session) = stream.get_mut();
        let leaf =
            session.peer_certificates().and_then(|chain| Leaf::parse(chain.first()?, &self.trust_domain));
        let leaf = leaf.ok_or_else(|| io::Error::other("its certificate names no service of this mesh"))?;
        // A resumed session must not outlast its certificate.
        if !leaf.is_valid_now {
            return Err(io::Error::other("its certificate has expired"));
        }
        wire.trust();
        Ok(Secured {
            is_drover: session.alpn_protocol() == Some(PROTOCOL),
            stream: Box::new(stream),
            service: leaf.service,
            namespace: leaf.namespace,
            era: self.era,
        })
    }
}
