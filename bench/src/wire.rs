//! A minimal HTTP client. The load generator shares the machine with the servers, so it must use little CPU.

use anyhow::{Context, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Maximum number of response headers.
const HEADERS: usize = 64;
/// Initial size of the response buffer.
const BUFFER_BYTES: usize = 16 << 10;

/// A kept-alive HTTP/1.1 connection.
pub(crate) struct Wire {
    stream: TcpStream,
    host: String,
    /// The header line with the token, or empty.
    token: String,
    /// The header line that accepts gzip, or empty.
    encoding: &'static str,
    request: Vec<u8>,
    answer: Vec<u8>,
}

pub(crate) struct Answer<'a> {
    pub(crate) status: u16,
    pub(crate) body: &'a [u8],
}

impl Wire {
    /// Connects to `http://host:port`.
    pub(crate) async fn connect(address: &str) -> anyhow::Result<Wire> {
        let host = address.strip_prefix("http://").unwrap_or(address).trim_end_matches('/').to_owned();
        let stream = TcpStream::connect(&host).await.with_context(|| format!("connecting to {host}"))?;
        stream.set_nodelay(true)?;
        Ok(Wire {
            stream,
            host,
            token: String::new(),
            encoding: "",
            request: Vec::new(),
            answer: Vec::with_capacity(BUFFER_BYTES),
        })
    }

    /// Sets the token of the following requests.
    pub(crate) fn use_token(&mut self, secret: &str) {
        self.token = format!("x-nomad-token: {secret}\r\n");
    }

    /// Asks for compressed responses from now on, as Go's HTTP client does. They are not decompressed.
    pub(crate) fn accept_gzip(&mut self) {
        self.encoding = "accept-encoding: gzip\r\n";
    }

    /// Sends a GET and reads the whole response.
    pub(crate) async fn get(&mut self, path: &str) -> anyhow::Result<Answer<'_>> {
        self.send("GET", path, &[]).await
    }

    /// Sends a PUT with a JSON body and reads the whole response.
    pub(crate) async fn put(&mut self, path: &str, body: &[u8]) -> anyhow::Result<Answer<'_>> {
        self.send("PUT", path, body).await
    }

    async fn send(&mut self, method: &str, path: &str, body: &[u8]) -> anyhow::Result<Answer<'_>> {
        self.request.clear();
        let head = format!(
            "{method} {path} HTTP/1.1\r\nhost: {}\r\n{}{}content-type: application/json\r\ncontent-length: {}\r\n\r\n",
            self.host,
            self.token,
            self.encoding,
            body.len()
        );
        self.request.extend_from_slice(head.as_bytes());
        self.request.extend_from_slice(body);
        self.stream.write_all(&self.request).await?;
        self.answer.clear();
        let head = loop {
            self.fill(self.answer.len() + 1).await?;
            if let Some(head) = head_of(&self.answer)? {
                break head;
            }
        };
        let end = match head.body {
            Some(length) => head.length + length,
            None => self.join_chunks(head.length).await?,
        };
        self.fill(end).await?;
        Ok(Answer { status: head.status, body: &self.answer[head.length..end] })
    }

    /// Reads the chunks that begin at `start` and moves their contents together. Returns where the body ends.
    async fn join_chunks(&mut self, start: usize) -> anyhow::Result<usize> {
        let (mut end, mut next) = (start, start);
        loop {
            let line = httparse::parse_chunk_size(&self.answer[next..]).ok().context("a chunk has a size")?;
            let httparse::Status::Complete((line, size)) = line else {
                self.fill(self.answer.len() + 1).await?;
                continue;
            };
            let chunk = next + line..next + line + usize::try_from(size)?;
            next = chunk.end + "\r\n".len();
            self.fill(next).await?;
            if chunk.is_empty() {
                return Ok(end);
            }
            self.answer.copy_within(chunk.clone(), end);
            end += chunk.len();
        }
    }

    /// Reads until the buffer holds at least `length` bytes.
    async fn fill(&mut self, length: usize) -> anyhow::Result<()> {
        while self.answer.len() < length {
            ensure!(self.stream.read_buf(&mut self.answer).await? > 0, "the connection was closed");
        }
        Ok(())
    }
}

impl Answer<'_> {
    /// Fails with the body unless the status is 200.
    pub(crate) fn success(&self) -> anyhow::Result<()> {
        ensure!(self.status == 200, "{}: {}", self.status, String::from_utf8_lossy(self.body));
        Ok(())
    }
}

struct Head {
    status: u16,
    /// Length of the head, in bytes.
    length: usize,
    /// Length of the body; `None` if it comes in chunks, as Nomad's larger ones do.
    body: Option<usize>,
}

/// Parses the response head. `None` while it is incomplete.
fn head_of(bytes: &[u8]) -> anyhow::Result<Option<Head>> {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS];
    let mut response = httparse::Response::new(&mut headers);
    let httparse::Status::Complete(length) = response.parse(bytes)? else { return Ok(None) };
    let status = response.code.context("an answer has a status")?;
    let sized = response.headers.iter().find(|header| header.name.eq_ignore_ascii_case("content-length"));
    let body = match sized {
        Some(sized) => Some(std::str::from_utf8(sized.value)?.trim().parse()?),
        None => None,
    };
    Ok(Some(Head { status, length, body }))
}
