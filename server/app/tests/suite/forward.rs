//! Requests are forwarded past a server that fails.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use app::requests::forward::forward_to_any;
use app::requests::message::Request;
use app::requests::peers::Peers;
use bytes::Bytes;
use http::Method;
use tokio::io::AsyncReadExt;

/// Reads from each connection and then closes it, as a proxy in front of a dead server does.
async fn breaking() -> (String, Arc<AtomicUsize>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (address, accepted) = (listener.local_addr().unwrap().to_string(), Arc::new(AtomicUsize::new(0)));
    let count = accepted.clone();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            count.fetch_add(1, Ordering::SeqCst);
            let _ = stream.read(&mut [0; 1]).await;
        }
    });
    (address, accepted)
}

#[tokio::test]
async fn a_server_that_breaks_connections_does_not_keep_requests_from_the_next() {
    for (method, requests) in [(Method::GET, 1), (Method::PUT, 2)] {
        let ((first, _), (second, reached)) = (breaking().await, breaking().await);
        let (peers, servers) = (Peers::new(transport::Transport::default()), [first, second]);
        let request = Request::new(method.clone(), "/v1/jobs", http::HeaderMap::new(), Bytes::new(), 0);
        for _ in 0..requests {
            assert!(forward_to_any(&peers, &servers, &request).await.is_err());
        }
        assert!(reached.load(Ordering::SeqCst) > 0, "{method} never reaches the second server");
    }
}
