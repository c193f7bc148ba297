//! Streams a file, either raw or as frames that follow its growth.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom, Take};
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use bytes::Bytes;
use futures::stream::{self, Stream, StreamExt};
use proto::fs_request::FsError;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use tokio_stream::wrappers::ReceiverStream;

use super::tree::Tree;
use super::{blocking, content_type};
use crate::alloc::registry::Listing;
use crate::api::http::HttpAnswer;
use crate::api::http::responder::Responder;

const CHUNK_BYTES: usize = 64 << 10;
const CHUNKS_MAX: usize = 8;
/// How often to check for new data at the end of the file.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// An idle stream sends `{}` at this interval.
const HEARTBEAT_EVERY: Duration = Duration::from_secs(1);
const FRAMES: &str = "text/plain; charset=utf-8";

fn failed(path: &str, error: &std::io::Error) -> FsError {
    FsError::new(500, format!("read {path}: {error}"))
}

/// Reads the next piece into an empty buffer, which stays empty at the end.
fn piece(file: &mut impl Read, mut buffer: Vec<u8>) -> std::io::Result<Vec<u8>> {
    file.take(CHUNK_BYTES as u64).read_to_end(&mut buffer)?;
    Ok(buffer)
}

/// The rest of a file. It takes a thread only for each read, because its reader may stop for minutes.
fn pieces(file: Take<File>) -> impl Stream<Item = Bytes> {
    stream::unfold(file, async |mut file| {
        let buffer = new_buffer();
        let read = runtime::task::spawn_blocking(move || piece(&mut file, buffer).map(|bytes| (bytes, file)));
        // The headers are already sent, so an error can only truncate the body.
        let (bytes, file) = read.await.ok()?.ok()?;
        (!bytes.is_empty()).then(|| (Bytes::from(bytes), file))
    })
}

/// Call this outside the blocking threads, or each of those keeps the allocator's pages for such buffers while it idles.
fn new_buffer() -> Vec<u8> {
    Vec::with_capacity(CHUNK_BYTES)
}

fn seek(file: &mut File, path: &str, offset: i64) -> Result<u64, FsError> {
    let from =
        u64::try_from(offset).map_err(|_| FsError::new(500, format!("seek {path}: invalid argument")))?;
    file.seek(SeekFrom::Start(from)).map_err(|error| failed(path, &error))
}

/// Streams raw bytes from `offset`, up to `limit` if that is positive.
pub(super) async fn plain(
    listing: &Listing,
    path: String,
    offset: i64,
    limit: i64,
) -> Result<HttpAnswer, FsError> {
    let tree = Tree::of(listing);
    let limit = u64::try_from(limit).ok().filter(|limit| *limit > 0).unwrap_or(u64::MAX);
    let buffer = new_buffer();
    let begin = blocking(move || {
        let mut file = tree.read(&path)?;
        seek(&mut file, &path, offset)?;
        let mut file = file.take(limit);
        let first = piece(&mut file, buffer).map_err(|error| failed(&path, &error))?;
        Ok((file, first))
    });
    let (file, first) = begin.await?;
    // Go sends no content type for an empty body.
    let kind = if first.is_empty() { "" } else { content_type::detect(&first) };
    let body = stream::iter([Bytes::from(first)]).chain(pieces(file).fuse()).boxed();
    Ok(HttpAnswer { status: 200, content_type: kind.to_owned(), body })
}

/// Streams a file as JSON frames.
pub(super) async fn frames(
    responder: &Arc<Responder>,
    listing: &Listing,
    path: String,
    offset: i64,
    from_end: bool,
    follow: bool,
) -> Result<HttpAnswer, FsError> {
    let tree = Tree::of(listing);
    let begin = {
        let (tree, path) = (tree.clone(), path.clone());
        blocking(move || {
            // A bad path is a client error. Later failures are server errors.
            let entry = tree.stat(&path).map_err(|error| FsError { status: 400, ..error })?;
            if entry.is_dir() {
                return Err(FsError::new(400, format!("file {path:?} is a directory")));
            }
            let mut file = tree.read(&path)?;
            let size = file.metadata().map_err(|error| failed(&path, &error))?.len();
            let size = i64::try_from(size).unwrap_or(i64::MAX);
            let from = if from_end { size.saturating_sub(offset).max(0) } else { offset };
            let offset = seek(&mut file, &path, from)?;
            Ok((file, offset))
        })
    };
    let (file, offset) = begin.await?;
    let (sender, chunks) = mpsc::channel(CHUNKS_MAX);
    let reader = FrameReader { tree, path, file, offset, follow, frames: sender };
    let cancel = responder.cancel.clone();
    runtime::task::spawn(async move {
        // The stream ends when the client disconnects or the agent stops.
        let _ = cancel.run_until_cancelled(reader.run()).await;
    });
    let body = ReceiverStream::new(chunks).boxed();
    Ok(HttpAnswer { status: 200, content_type: FRAMES.to_owned(), body })
}

struct FrameReader {
    tree: Tree,
    path: String,
    file: File,
    offset: u64,
    follow: bool,
    frames: mpsc::Sender<Bytes>,
}

impl FrameReader {
    async fn send(&self, frame: Value) -> bool {
        self.frames.send(Bytes::from(frame.to_string())).await.is_ok()
    }

    fn frame(&self, bytes: &[u8]) -> Value {
        let data = base64::engine::general_purpose::STANDARD.encode(bytes);
        json!({"Data": data, "File": self.path, "Offset": self.offset})
    }

    fn event(&self, event: &str) -> Value {
        json!({"File": self.path, "FileEvent": event, "Offset": self.offset})
    }

    async fn run(mut self) {
        let mut beat = Instant::now() + HEARTBEAT_EVERY;
        loop {
            match piece(&mut self.file, Vec::new()) {
                Ok(bytes) if !bytes.is_empty() => {
                    self.offset += bytes.len() as u64;
                    let frame = self.frame(&bytes);
                    if !self.send(frame).await {
                        return;
                    }
                    beat = Instant::now() + HEARTBEAT_EVERY;
                    continue;
                }
                Ok(_) if self.follow && !self.frames.is_closed() => {}
                _ => return,
            }
            if self.file.metadata().is_ok_and(|metadata| metadata.len() < self.offset) {
                self.offset = 0;
                let truncated = self.event("file truncated");
                if self.file.rewind().is_err() || !self.send(truncated).await {
                    return;
                }
                continue;
            }
            if self.tree.stat(&self.path).is_err() {
                self.send(self.event("file deleted")).await;
                return;
            }
            if Instant::now() >= beat {
                if !self.send(json!({})).await {
                    return;
                }
                beat = Instant::now() + HEARTBEAT_EVERY;
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
