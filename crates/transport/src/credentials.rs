//! One port's certificate and authorities, read from the files and ready for handshakes.

use std::io;
use std::sync::Arc;

use rustls::client::Resumption;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, Error, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;
use tokio_rustls::{LazyConfigAcceptor, TlsAcceptor, TlsConnector};

use crate::settings::{Settings, TlsError, about};
use crate::verifier::{Check, Verifier, is_current};
use crate::{Expiry, Port, Role, Target, enrollment, pem};

pub(crate) struct Credentials {
    accepting: Arc<ServerConfig>,
    /// For machines that join or renew, if the cluster issues its own certificates.
    enrolling: Option<Arc<ServerConfig>>,
    connector: TlsConnector,
    /// Like `connector`, but it checks no name.
    nameless_connector: TlsConnector,
    /// The name of this region's servers.
    server_name: ServerName<'static>,
    /// Whether connections without TLS are allowed too.
    pub(crate) is_optional: bool,
    pub(crate) expiry: Expiry,
    chain: Vec<CertificateDer<'static>>,
    callers: Arc<dyn ClientCertVerifier>,
    servers: Arc<Verifier>,
    /// The region in the names of roles; `None` if roles are not checked.
    region: Option<String>,
}

pub(crate) struct Accepted {
    pub(crate) stream: tokio_rustls::server::TlsStream<TcpStream>,
    /// Its certificate was not verified. The negotiated protocol would not tell, because a second hello may omit it.
    pub(crate) is_applicant: bool,
}

impl Credentials {
    pub(crate) fn load(settings: &Settings, port: Port) -> Result<Credentials, TlsError> {
        let is_rpc = port == Port::Rpc;
        let (provider, versions) = (Arc::new(settings.provider()?), settings.versions()?);
        let chain = file("tls.cert_file", &settings.cert_file, pem::certificates)?;
        let key = file("tls.key_file", &settings.key_file, pem::private_key)?;
        let own = CertifiedKey::from_der(chain.clone(), key, &provider);
        let own = Arc::new(SingleCertAndKey::from(
            own.map_err(about("tls.key_file cannot be used with tls.cert_file"))?,
        ));
        let region = (is_rpc && settings.verify_server_hostname).then(|| settings.region.clone());
        let check = if region.is_some() { Check::IssuerAndName } else { Check::Issuer };
        let authorities = || {
            Verifier::new(file("tls.ca_file", &settings.ca_file, pem::certificates)?, check)
                .map_err(about("tls.ca_file"))
        };
        let callers = if is_rpc || settings.verify_https_client {
            let callers =
                WebPkiClientVerifier::builder_with_provider(authorities()?.roots.clone(), provider.clone());
            callers.build().map_err(about("tls.ca_file"))?
        } else {
            WebPkiClientVerifier::no_client_auth()
        };
        let servers = match port {
            Port::Rpc => authorities()?,
            // A renewal may come between the two ends of a handshake.
            Port::Http if settings.managed => authorities()?,
            // Over HTTP an agent calls only itself.
            Port::Http => Verifier::new(chain[..1].to_vec(), check).map_err(about("tls.cert_file"))?,
        };
        let enrolling = (is_rpc && settings.managed).then(|| enrollment::server_config(own.clone()));
        let mut accepting = ServerConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(versions)
            .map_err(about("tls.tls_min_version"))?
            .with_client_cert_verifier(callers.clone())
            .with_cert_resolver(own.clone());
        accepting.ignore_client_order = settings.prefer_server_cipher_suites;
        let mut connecting = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(versions)
            .map_err(about("tls.tls_min_version"))?
            .dangerous()
            .with_custom_certificate_verifier(servers.clone())
            .with_client_cert_resolver(own);
        // A resumed session would hide a certificate that has expired since.
        accepting.session_storage = Arc::new(NoServerSessionStorage {});
        accepting.send_tls13_tickets = 0;
        connecting.resumption = Resumption::disabled();
        let mut nameless = connecting.clone();
        nameless.dangerous().set_certificate_verifier(servers.without_name());
        Ok(Credentials {
            nameless_connector: Arc::new(nameless).into(),
            accepting: Arc::new(accepting),
            enrolling: enrolling.transpose().map_err(about("tls.managed"))?,
            connector: Arc::new(connecting).into(),
            server_name: Role::Server.name_in(&settings.region).try_into().map_err(about("region"))?,
            is_optional: is_rpc && settings.rpc_upgrade_mode,
            expiry: Expiry::of(&chain, &pem::certificates(&settings.ca_file).unwrap_or_default()),
            chain,
            callers,
            servers,
            region,
        })
    }

    /// Performs the handshake with a caller. A failure returns the socket if that is left.
    pub(crate) async fn accept(&self, tcp: TcpStream) -> Result<Accepted, (io::Error, Option<TcpStream>)> {
        let (handshake, is_applicant) = match &self.enrolling {
            None => (TlsAcceptor::from(Arc::clone(&self.accepting)).accept(tcp), false),
            Some(enrolling) => {
                let start =
                    LazyConfigAcceptor::new(Default::default(), tcp).await.map_err(|error| (error, None))?;
                let enrolls = start
                    .client_hello()
                    .alpn()
                    .into_iter()
                    .flatten()
                    .any(|name| name == enrollment::PROTOCOL);
                (start.into_stream(Arc::clone(if enrolls { enrolling } else { &self.accepting })), enrolls)
            }
        };
        let stream = handshake.into_fallible().await.map_err(|(error, tcp)| (error, Some(tcp)))?;
        Ok(Accepted { stream, is_applicant })
    }

    /// The role of a peer whose chain has been verified.
    pub(crate) fn role_of(&self, chain: &[CertificateDer<'_>]) -> Role {
        let Some(region) = &self.region else { return Role::Unchecked };
        chain.first().map_or(Role::Other, |certificate| Role::of(certificate, region))
    }

    /// Verifies the chain of a peer that has connected to this agent, as a handshake would now.
    pub(crate) fn verify_caller(&self, chain: &[CertificateDer<'_>]) -> Result<(), Error> {
        if !self.callers.offer_client_auth() {
            return Ok(());
        }
        let (first, rest) = chain.split_first().ok_or(Error::NoCertificatesPresented)?;
        self.callers.verify_client_cert(first, rest, UnixTime::now()).map(drop)
    }

    /// Performs the handshake with a server of `target`.
    pub(crate) async fn connect(&self, target: &Target, tcp: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        let name = self.name_of(target).map_err(io::Error::other)?;
        if !matches!(target, Target::AnyRegion) {
            return self.connector.connect(name, tcp).await;
        }
        let stream = self.nameless_connector.connect(name, tcp).await?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        self.verify_server(target, chain).map_err(io::Error::other)?;
        Ok(stream)
    }

    /// Verifies the chain of a peer that this agent has connected to, as a handshake would now.
    pub(crate) fn verify_server(&self, target: &Target, chain: &[CertificateDer<'_>]) -> Result<(), Error> {
        let (first, rest) = chain.split_first().ok_or(Error::NoCertificatesPresented)?;
        let verifier = match (target, self.role_of(chain)) {
            (Target::AnyRegion, Role::ForeignServer) => self.servers.without_name(),
            _ => Arc::clone(&self.servers),
        };
        verifier.verify_server_cert(first, rest, &self.name_of(target)?, &[], UnixTime::now()).map(drop)
    }

    fn name_of(&self, target: &Target) -> Result<ServerName<'static>, Error> {
        match target {
            Target::Region(region) => {
                let invalid =
                    |_| Error::General(format!("the region {region:?} cannot be part of a DNS name"));
                Role::Server.name_in(region).try_into().map_err(invalid)
            }
            Target::OwnRegion | Target::AnyRegion => Ok(self.server_name.clone()),
        }
    }

    /// Why agents with the same settings would refuse this one in `role`.
    pub(crate) fn own_fault(&self, role: Role) -> Option<String> {
        if !self.chain.first().is_some_and(is_current) {
            return Some(
                "tls.cert_file has expired or is not valid yet; renew it, or correct the clock".to_owned(),
            );
        }
        if let Err(error) = self.verify_caller(&self.chain) {
            return Some(format!("tls.cert_file is not valid under tls.ca_file: {error}"));
        }
        let name = role.name_in(self.region.as_ref()?);
        (self.role_of(&self.chain) < role)
            .then(|| format!("tls.cert_file lacks the name {name}, so servers refuse this agent"))
    }
}

fn file<'a, T>(
    key: &str,
    path: &'a str,
    read: impl Fn(&'a str) -> Result<T, TlsError>,
) -> Result<T, TlsError> {
    if path.is_empty() {
        return Err(TlsError(format!("{key} must be set")));
    }
    read(path).map_err(about(key))
}
