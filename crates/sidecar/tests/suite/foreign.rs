//! Calls to a proxy that is not Drover's. The stand-in chooses an ALPN name as Envoy does, or as Go does.

use std::sync::Arc;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{HandshakeKind, ServerConfig};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

use crate::rig::{FAR_FUTURE, Running, credentials, in_time, listener};

async fn accept(port: &TcpListener, config: &ServerConfig, needs_common_name: bool) -> TlsStream<TcpStream> {
    loop {
        let begun =
            LazyConfigAcceptor::new(Default::default(), port.accept().await.unwrap().0).await.unwrap();
        let offers_http =
            begun.client_hello().alpn().is_some_and(|mut names| names.any(|name| name.starts_with(b"h")));
        let mut config = config.clone();
        if offers_http || needs_common_name {
            config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        }
        if let Ok(stream) = begun.into_stream(Arc::new(config)).await {
            return stream;
        }
    }
}

#[tokio::test]
async fn a_call_has_consuls_server_name_no_http_version_and_a_full_handshake() {
    let own = credentials("first", "api", FAR_FUTURE);
    let chain = vec![CertificateDer::from_pem_slice(own.chain.as_bytes()).unwrap()];
    let key = PrivateKeyDer::from_pem_slice(own.key.as_bytes()).unwrap();
    #[expect(deprecated, reason = "the proxy uses ring too")]
    let config = ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key).unwrap();
    for needs_common_name in [false, true] {
        let port = listener().await;
        let web = Running::caller("web", port.local_addr().unwrap());
        for _ in 0..2 {
            let mut caller = TcpStream::connect(web.address).await.unwrap();
            let mut stream = in_time("a handshake", accept(&port, &config, needs_common_name)).await;
            let (_, session) = stream.get_ref();
            assert_eq!(session.server_name(), Some("api.default.east.internal.test.consul"));
            assert_eq!(
                (session.alpn_protocol(), session.handshake_kind()),
                (None, Some(HandshakeKind::Full))
            );
            assert_ne!(
                session.negotiated_key_exchange_group().unwrap().name(),
                rustls::NamedGroup::secp384r1
            );
            // It ends without the closing message of TLS, as many programs do.
            stream.write_all(b"response").await.unwrap();
            drop(stream);
            let mut response = String::new();
            caller.read_to_string(&mut response).await.unwrap();
            assert_eq!(response, "response");
        }
    }
}
