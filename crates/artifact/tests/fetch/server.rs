//! An HTTP server on loopback that records what it is asked.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};

/// The status with any further header lines, and the body.
pub(crate) type Answer = (String, Vec<u8>);

pub(crate) struct Server {
    pub(crate) url: String,
    heads: Arc<Mutex<Vec<String>>>,
}

impl Server {
    /// `answer` gets the request's target.
    pub(crate) fn start(answer: impl Fn(&str) -> Answer + Send + Sync + 'static) -> Self {
        Self::with_heads(move |head| answer(target(head)))
    }

    /// `answer` gets the request line and the headers.
    pub(crate) fn with_heads(answer: impl Fn(&str) -> Answer + Send + Sync + 'static) -> Self {
        Self::over("http", |stream| stream, answer)
    }

    pub(crate) fn files(dir: PathBuf) -> Self {
        Self::start(move |target| file(&dir, target))
    }

    pub(crate) fn files_over_tls(dir: PathBuf, certificate: &Path, key: &Path) -> Self {
        let (chain, key) = (CertificateDer::from_pem_file(certificate), PrivateKeyDer::from_pem_file(key));
        #[expect(deprecated, reason = "the other provider needs cmake and minutes to build")]
        let provider = rustls::crypto::ring::default_provider();
        let config = ServerConfig::builder_with_provider(Arc::new(provider))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![chain.unwrap()], key.unwrap());
        let config = Arc::new(config.unwrap());
        let wrap = move |stream| StreamOwned::new(ServerConnection::new(config.clone()).unwrap(), stream);
        Self::over("https", wrap, move |head| file(&dir, target(head)))
    }

    /// The request line and headers of each request so far.
    pub(crate) fn heads(&self) -> Vec<String> {
        self.heads.lock().unwrap().clone()
    }

    fn over<S: Read + Write + Send + 'static>(
        scheme: &str,
        wrap: impl Fn(TcpStream) -> S + Send + 'static,
        answer: impl Fn(&str) -> Answer + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server =
            Server { url: format!("{scheme}://{}", listener.local_addr().unwrap()), heads: Arc::default() };
        let (heads, answer) = (server.heads.clone(), Arc::new(answer));
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (stream, heads, answer) = (wrap(stream), heads.clone(), answer.clone());
                std::thread::spawn(move || serve(stream, &heads, &*answer));
            }
        });
        server
    }
}

pub(crate) fn ok(body: impl Into<Vec<u8>>) -> Answer {
    ("200 OK".to_owned(), body.into())
}

pub(crate) fn not_found() -> Answer {
    ("404 Not Found".to_owned(), Vec::new())
}

fn target(head: &str) -> &str {
    head.split(' ').nth(1).unwrap_or_default()
}

fn file(dir: &Path, target: &str) -> Answer {
    let path = target.split('?').next().unwrap().trim_start_matches('/');
    std::fs::read(dir.join(path)).map_or_else(|_| not_found(), ok)
}

fn serve(mut stream: impl Read + Write, heads: &Mutex<Vec<String>>, answer: &dyn Fn(&str) -> Answer) {
    let lines = BufReader::new(&mut stream).lines().map_while(Result::ok);
    let head = lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
    if target(&head).is_empty() {
        return;
    }
    heads.lock().unwrap().push(head.clone());
    let (status, body) = answer(&head);
    let head = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", body.len());
    // A client that has reached a limit leaves early.
    let _ = stream.write_all(&[head.as_bytes(), &body].concat()).and_then(|()| stream.flush());
}
