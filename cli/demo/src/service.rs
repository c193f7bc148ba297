//! The task of the demo's service: it counts in its log and answers HTTP requests with its allocation's ID.
//!
//! It is this program itself, because a fresh machine may have no web server and no interpreter.

use commands::console::{Console, Failure, environment};
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// Bytes of a request that are read at most.
const REQUEST_BYTES_MAX: u64 = 16 * 1024;
/// Timeout for one request.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Serves on a loopback port until the process is ended. Fails if it cannot listen there.
pub(crate) async fn serve(port: u16, console: Console) -> Result<u8, Failure> {
    let failed = |error: io::Error| Failure::new(format!("Error listening on port {port}: {error}"));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await.map_err(failed)?;
    let alloc_id = environment("NOMAD_ALLOC_ID").unwrap_or_default();
    let mut seconds = tokio::time::interval(Duration::from_secs(1));
    let mut count = 0_u64;
    loop {
        tokio::select! {
            _ = seconds.tick() => {
                count += 1;
                console.line(format!("{alloc_id} counts {count}"));
            }
            accepted = listener.accept() => {
                let (stream, _) = accepted.map_err(failed)?;
                runtime::task::spawn(tokio::time::timeout(TIMEOUT, answer(stream, alloc_id.clone())));
            }
        }
    }
}

async fn answer(mut stream: TcpStream, body: String) -> io::Result<()> {
    // Closing a connection with unread data would reset it, and the caller could lose the response.
    let mut head = BufReader::new((&mut stream).take(REQUEST_BYTES_MAX)).lines();
    while head.next_line().await?.is_some_and(|line| !line.is_empty()) {}
    let length = body.len();
    let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}");
    stream.write_all(response.as_bytes()).await
}
