//! A handler that panics.

use std::io::Write;
use std::sync::{Arc, Mutex};

use app::requests::error::ApiError;
use app::requests::message::Response;
use axum::extract::Request as AxumRequest;
use http::StatusCode;
use runtime::metrics::Metrics;
use server::http::pipeline::catch_panic::{COUNTER, catch_panic};
use server::http::pipeline::listener::accept;
use server::http::serve::outgoing;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;

#[derive(Clone, Default)]
pub(crate) struct Log(pub(crate) Arc<Mutex<Vec<u8>>>);

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        Write::write(&mut *self.0.lock().unwrap(), bytes)
    }
    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

async fn handler(path: &str) -> Result<Response, ApiError> {
    assert!(path != "/broken", "unexpected path {path}");
    Ok(Response::text(StatusCode::OK, "fine"))
}

async fn ask(stream: &mut TcpStream, path: &str) -> String {
    let request = format!("GET {path} HTTP/1.1\r\nHost: test\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut answer = vec![0; 4096];
    let length = stream.read(&mut answer).await.unwrap();
    String::from_utf8_lossy(&answer[..length]).into_owned()
}

#[tokio::test]
async fn a_panic_is_answered_counted_and_logged_and_the_server_goes_on() {
    let (metrics, log) = (Metrics::default(), Log::default());
    let writer = log.clone();
    let subscriber = tracing_subscriber::fmt().with_writer(move || writer.clone()).with_ansi(false).finish();
    let answer = async |metrics: Metrics, request: AxumRequest| {
        let path = request.uri().path().to_owned();
        let answered = catch_panic(&metrics, &path, handler(&path)).await;
        outgoing(answered.unwrap_or_else(ApiError::into_response))
    };
    let counts = metrics.clone();
    let respond = move |_, request| futures::FutureExt::boxed(answer(counts.clone(), request));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let cancel = CancellationToken::new();
    let asking = async {
        let mut stream = TcpStream::connect(address).await.unwrap();
        for _ in 0..2 {
            let broken = ask(&mut stream, "/broken").await;
            assert!(broken.starts_with("HTTP/1.1 500") && broken.contains("internal error"), "{broken}");
            let fine = ask(&mut stream, "/other").await;
            assert!(fine.starts_with("HTTP/1.1 200") && fine.ends_with("fine"), "{fine}");
        }
        drop(stream);
        cancel.cancel();
    };
    let serving =
        accept(std::sync::Arc::new(respond), listener, server::HttpOptions::default(), cancel.clone());
    // Everything runs on the test's thread, so a thread-local subscriber captures the log.
    let _logging = tracing::subscriber::set_default(subscriber);
    tokio::join!(serving, asking);
    assert_eq!(metrics.counter(COUNTER, &[]).total(), 2);
    let log = String::from_utf8_lossy(&log.0.lock().unwrap()).into_owned();
    assert!(log.contains("a handler panicked") && log.contains("unexpected path /broken"), "{log}");
}
