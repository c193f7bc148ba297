//! Callers that read an answer slowly, stop, or leave.

use std::time::Duration;

use futures::future::join_all;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::calls::Call;
use super::large::{Large, SERVER};

/// How long the slow readers go on, in which the server fills all buffers of those that have stopped.
const LINGER: Duration = Duration::from_millis(400);

pub(super) struct Reader(BufReader<TcpStream>);

impl Reader {
    pub(super) async fn get(large: &Large, caller: &str, target: &str) -> Reader {
        Reader::ask(large, SERVER, caller, &Call::get(target)).await
    }

    pub(super) async fn ask(large: &Large, agent: usize, caller: &str, call: &Call) -> Reader {
        let Call { method, target, body, .. } = call;
        let mut stream =
            TcpStream::connect(large.cluster.address(agent).trim_start_matches("http://")).await.unwrap();
        let (token, encoding) = (&large.tokens[caller], if caller == "c" { "gzip" } else { "identity" });
        let pretty = if caller == "b" && target.contains('?') { "&pretty" } else { "" };
        let request = format!(
            "{method} {target}{pretty} HTTP/1.1\r\nhost: test\r\nconnection: close\r\nx-nomad-token: {token}\r\n\
             accept-encoding: {encoding}\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(request.as_bytes()).await.unwrap();
        Reader(BufReader::new(stream))
    }

    /// The status, and the text of the head.
    pub(super) async fn head(&mut self) -> (u16, String) {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            assert!(self.0.read_line(&mut head).await.unwrap() > 0, "the server has closed the connection");
        }
        (head["HTTP/1.1 ".len()..][..3].parse().unwrap(), head)
    }

    async fn read_slowly(&mut self) {
        let mut piece = vec![0; 32 << 10];
        while self.0.read_exact(&mut piece).await.is_ok() {
            sleep(Duration::from_millis(20)).await;
        }
    }
}

/// Sends `count` requests at once, from the callers in turn. Returns who has seen which status.
pub(super) async fn send(large: &Large, agent: usize, count: usize, call: &Call) -> Vec<(&'static str, u16)> {
    let callers = call.callers();
    let one = async |number: usize| {
        let caller = callers[number % callers.len()];
        let mut reader = Reader::ask(large, agent, caller, call).await;
        let manner = number / callers.len() % 4;
        if manner == 2 {
            return None;
        }
        let (status, head) = reader.head().await;
        assert!(status != 429 || head.contains("retry-after"), "{call}: {head}");
        if manner == 0 {
            let _ = timeout(LINGER, reader.read_slowly()).await;
        }
        Some(((caller, status), reader))
    };
    join_all((0..count).map(one)).await.into_iter().flatten().map(|(seen, _)| seen).collect()
}
