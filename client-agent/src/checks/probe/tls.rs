//! TLS for checks. Certificates are verified against the host's trust store unless the check disables that.

use std::sync::{Arc, OnceLock};

use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, ring, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use rustls_platform_verifier::Verifier;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::services::CheckSpec;

/// The host's trust store, loaded once.
static AUTHORITIES: OnceLock<Arc<Verifier>> = OnceLock::new();

/// Performs the TLS handshake. `protocol` is the ALPN name.
pub(super) async fn wrap(
    stream: TcpStream,
    spec: &CheckSpec,
    protocol: &[u8],
) -> Result<TlsStream<TcpStream>, String> {
    let asked = &spec.check.tls_server_name;
    let name = if asked.is_empty() { &spec.address } else { asked };
    let server = ServerName::try_from(name.clone())
        .map_err(|_| format!("tls: {name:?} is not a valid server name"))?;
    let mut config = config(spec.check.tls_skip_verify).map_err(|error| format!("tls: {error}"))?;
    config.alpn_protocols = vec![protocol.to_vec()];
    // Session resumption would hide a certificate that has expired since.
    config.resumption = Resumption::disabled();
    let connected = TlsConnector::from(Arc::new(config)).connect(server, stream).await;
    connected.map_err(|error| format!("tls: {error}"))
}

fn config(any_certificate: bool) -> Result<ClientConfig, Error> {
    #[expect(deprecated, reason = "the other provider needs cmake and minutes to build")]
    let provider = Arc::new(ring::default_provider());
    let verifier: Arc<dyn ServerCertVerifier> = match (any_certificate, AUTHORITIES.get()) {
        (true, _) => Arc::new(AnyCertificate(Arc::clone(&provider))),
        (false, Some(known)) => Arc::clone(known) as Arc<dyn ServerCertVerifier>,
        (false, None) => {
            let read = Arc::new(Verifier::new(Arc::clone(&provider))?);
            Arc::clone(AUTHORITIES.get_or_init(|| read)) as Arc<dyn ServerCertVerifier>
        }
    };
    let config = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    Ok(config.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth())
}

/// `tls_skip_verify`: accepts any certificate whose key the server holds.
#[derive(Debug)]
struct AnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.0.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signed, &self.0.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}
