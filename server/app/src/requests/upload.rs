//! Request bodies too large for memory. They are spooled to an unnamed file, which disappears with its last handle.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::{Stream, StreamExt};
use http::Method;
use tokio::io::AsyncWriteExt;

use super::error::ApiError;

/// The paths that accept an upload.
const PATHS: [&str; 2] = ["/v1/operator/snapshot", "/v1/operator/snapshot/dry-run"];
/// Maximum size of an upload.
const UPLOAD_BYTES: u64 = 4 << 30;
/// The longest pause of an upload. It has no limit as a whole, because only an operator can send one.
const PART_TIMEOUT: Duration = Duration::from_secs(60);
/// Chunk size for forwarding an upload, in bytes.
pub const PART: usize = 128 << 10;

/// A body in a file.
#[derive(Debug, Clone)]
pub struct Upload {
    file: Arc<File>,
    size: u64,
}

/// True for a request whose body goes into a file.
pub fn wanted(method: &Method, path: &str) -> bool {
    (method == Method::PUT || method == Method::POST) && PATHS.contains(&path)
}

impl Upload {
    /// Spools a body to a temporary file in `dir`, enforcing the upload limits.
    pub async fn receive<E>(
        body: impl Stream<Item = Result<Bytes, E>>,
        dir: &Path,
    ) -> Result<Upload, ApiError> {
        spool(body, dir, UPLOAD_BYTES).await
    }

    /// Size in bytes.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// The shared file. Readers must use positional reads.
    pub fn file(&self) -> Arc<File> {
        self.file.clone()
    }

    /// Streams the contents in chunks.
    pub fn parts(&self) -> impl Stream<Item = io::Result<Bytes>> + Send + 'static {
        let upload = self.clone();
        futures::stream::try_unfold(0, move |at| {
            let (file, size) = (upload.file.clone(), upload.size);
            async move {
                let length = usize::try_from(size - at).unwrap_or(usize::MAX).min(PART);
                if length == 0 {
                    return Ok(None);
                }
                let read = runtime::task::spawn_blocking(move || {
                    let mut part = vec![0; length];
                    file.read_exact_at(&mut part, at).map(|()| part)
                });
                let part = read.await.map_err(io::Error::other)??;
                Ok(Some((Bytes::from(part), at + length as u64)))
            }
        })
    }
}

/// Like [`Upload::receive`], with a limit in bytes that the caller chooses.
pub async fn spool<E>(
    body: impl Stream<Item = Result<Bytes, E>>,
    dir: &Path,
    limit: u64,
) -> Result<Upload, ApiError> {
    let failed = |error: io::Error| ApiError::Internal(format!("failed to store request body: {error}"));
    let file = tempfile::tempfile_in(dir).map_err(failed)?;
    let mut writer = tokio::fs::File::from_std(file.try_clone().map_err(failed)?);
    let mut body = std::pin::pin!(body);
    let mut size = 0;
    loop {
        let next = tokio::time::timeout(PART_TIMEOUT, body.next()).await.map_err(|_elapsed| timed_out())?;
        let Some(part) = next else { break };
        let part =
            part.map_err(|_broken| ApiError::BadRequest("the request body was cut short".to_owned()))?;
        size += part.len() as u64;
        if size > limit {
            return Err(ApiError::TooLarge(format!(
                "a backup may have {limit} bytes, which no setting raises"
            )));
        }
        writer.write_all(&part).await.map_err(failed)?;
    }
    writer.flush().await.map_err(failed)?;
    Ok(Upload { file: Arc::new(file), size })
}

fn timed_out() -> ApiError {
    ApiError::BadRequest(format!(
        "the request body did not arrive in time: a backup may pause for {PART_TIMEOUT:?}"
    ))
}
