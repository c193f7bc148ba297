//! A TCP proxy that records the traffic between the checker and the agent.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;

use parking_lot::Mutex;

/// Maximum bytes recorded in each direction of a connection.
const RECORDED_BYTES_MAX: usize = 8 << 20;

/// One request and its answer.
pub(crate) struct Exchange {
    pub(crate) method: String,
    /// Path and query as they were sent.
    pub(crate) target: String,
    pub(crate) asked: Vec<u8>,
    pub(crate) status: u16,
    /// The media type, without parameters.
    pub(crate) content_type: String,
    pub(crate) body: Vec<u8>,
}

pub(crate) struct Tap {
    port: u16,
    recorded: Arc<Mutex<Recorded>>,
}

#[derive(Default)]
struct Recorded {
    exchanges: Vec<Exchange>,
    open_connections: usize,
}

impl Tap {
    /// Starts a proxy for the agent on this port. Its thread runs until the process exits; a test starts only one or
    /// two.
    pub(crate) fn before(agent: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let recorded: Arc<Mutex<Recorded>> = Arc::default();
        let recorder = recorded.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let recorder = recorder.clone();
                recorder.lock().open_connections += 1;
                thread::spawn(move || {
                    // An exchange is not recorded if the client disconnects early.
                    let exchange = pass_on(client, agent);
                    let mut recorded = recorder.lock();
                    recorded.exchanges.extend(exchange);
                    recorded.open_connections -= 1;
                });
            }
        });
        Tap { port, recorded }
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    /// True if no connection is open.
    pub(crate) fn is_idle(&self) -> bool {
        self.recorded.lock().open_connections == 0
    }

    /// Returns and clears the recorded exchanges.
    pub(crate) fn take(&self) -> Vec<Exchange> {
        std::mem::take(&mut self.recorded.lock().exchanges)
    }
}

fn pass_on(client: TcpStream, agent: u16) -> Option<Exchange> {
    let server = TcpStream::connect(("127.0.0.1", agent)).ok()?;
    let (from, to) = (client.try_clone().ok()?, server.try_clone().ok()?);
    let asking = thread::spawn(move || pump(from, to));
    let answer = pump(server, client);
    let request = asking.join().ok()?;
    read(&request, &answer)
}

/// Copies one direction until it closes. Returns the recorded bytes.
fn pump(mut from: TcpStream, mut to: TcpStream) -> Vec<u8> {
    let (mut kept, mut buffer) = (Vec::new(), vec![0; 64 << 10]);
    while let Ok(length) = from.read(&mut buffer) {
        let piece = &buffer[..length];
        if piece.is_empty() || to.write_all(piece).is_err() {
            break;
        }
        if kept.len() < RECORDED_BYTES_MAX {
            kept.extend_from_slice(piece);
        }
    }
    // The other side may have closed first.
    let _ = (to.shutdown(Shutdown::Write), from.shutdown(Shutdown::Read));
    kept
}

/// Parses the first exchange of a connection. The checker opens one connection per request.
fn read(request: &[u8], answer: &[u8]) -> Option<Exchange> {
    let line = String::from_utf8_lossy(request.split(|byte| *byte == b'\r').next()?).into_owned();
    let mut words = line.split(' ');
    let (method, target) = (words.next()?.to_owned(), words.next()?.to_owned());
    let end = answer.windows(4).position(|four| four == b"\r\n\r\n")?;
    let head = String::from_utf8_lossy(&answer[..end]).to_lowercase();
    let header = |name: &str| {
        let mut lines = head.lines().filter_map(|line| line.split_once(": "));
        lines.find(|(known, _)| *known == name).map(|(_, value)| value.to_owned())
    };
    let status = head.split(' ').nth(1)?.parse().ok()?;
    let content_type = header("content-type").unwrap_or_default();
    let content_type = content_type.split(';').next().unwrap_or_default().to_owned();
    let rest = &answer[end + 4..];
    let body = match header("transfer-encoding").as_deref() {
        Some("chunked") => unchunked(rest),
        _ => rest.to_vec(),
    };
    let body = match header("content-encoding").as_deref() {
        Some("gzip") => {
            let mut plain = Vec::new();
            flate2::read::GzDecoder::new(&body[..]).read_to_end(&mut plain).ok()?;
            plain
        }
        _ => body,
    };
    let asked =
        request.windows(4).position(|four| four == b"\r\n\r\n").map(|end| request[end + 4..].to_vec());
    Some(Exchange { method, target, asked: asked.unwrap_or_default(), status, content_type, body })
}

/// Decodes a chunked body, dropping a truncated last chunk.
fn unchunked(mut rest: &[u8]) -> Vec<u8> {
    let mut body = Vec::new();
    while let Some(line) = rest.windows(2).position(|two| two == b"\r\n") {
        let size = std::str::from_utf8(&rest[..line]).ok();
        let Some(size) = size.and_then(|size| usize::from_str_radix(size, 16).ok()) else { break };
        let Some(chunk) = rest.get(line + 2..line + 2 + size).filter(|chunk| !chunk.is_empty()) else {
            break;
        };
        body.extend_from_slice(chunk);
        rest = rest.get(line + 4 + size..).unwrap_or_default();
    }
    body
}
