//! `ephemeral_disk { migrate = true }` between nodes: downloads the predecessor's data once it has ended. A
//! download that breaks off begins again. `setup.rs` decides what follows if it fails.

use std::io::{self, Read};
use std::time::Duration;

use bytes::{Buf, Bytes};
use http::StatusCode;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use model::job::Directory;
use model::{AllocId, Allocation, ClientStatus, ErrorCode, Reported};
use serde::Deserialize;
use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;
use workdir::{AllocDir, Dir};

use super::context::AllocContext;
use super::{archive, sticky_disk};
use crate::peers::api_client;

/// The subdirectory that holds a download in progress.
const ARRIVING: &str = "arriving";
/// The size limit of a migration. It may take any time, as long as it does not pause.
const BYTES_MAX: u64 = 100 << 30;
/// Longest wait for the next chunk.
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// Capacity of the chunk queue.
const PIECES_MAX: usize = 16;
/// Limit on consecutive failed queries, one second apart.
const FAILURES_MAX: u32 = 300;
/// A download that breaks off is tried this often, with this pause. That outlasts the time in which a node is marked down.
const ATTEMPTS: u32 = 12;
const ATTEMPT_PAUSE: Duration = Duration::from_secs(5);

/// Why a download has failed.
enum Failure {
    /// The way to the other node is broken or this node lacks room, which may both pass.
    Broken(String),
    Final(String),
}

/// The relevant fields of the predecessor's API response.
#[derive(Deserialize)]
struct Predecessor {
    #[serde(rename = "ClientStatus")]
    client_status: Reported<ClientStatus>,
    #[serde(rename = "NodeName")]
    node_name: String,
    #[serde(rename = "PreviousAllocation", default)]
    previous: String,
    #[serde(rename = "TaskStates", default)]
    tasks: Option<serde_json::Map<String, serde_json::Value>>,
}

impl Predecessor {
    /// The allocation before this one, if this one never started and so may not have got the data.
    fn may_have_left_it_with(&self) -> Option<AllocId> {
        // The API's form of `TaskState::has_begun`.
        let is_set = |time: &serde_json::Value| time.as_str().is_some_and(|time| !time.starts_with("0001"));
        let has_begun = |task: &serde_json::Value| is_set(&task["StartedAt"]) || is_set(&task["LastRestart"]);
        self.previous.parse().ok().filter(|_| !self.tasks.iter().flatten().any(|(_, task)| has_begun(task)))
    }
}

/// Downloads the disk of `previous`, and of those before it that may still have it. Both the success message and the
/// error are user-facing. Unless it `is_patient`, it tries each once.
pub(super) async fn fetch(
    context: &AllocContext,
    alloc: &Allocation,
    mut previous: AllocId,
    root: &AllocDir,
    is_patient: bool,
) -> Result<String, String> {
    let (attempts, mut failure) = (if is_patient { ATTEMPTS } else { 1 }, None);
    loop {
        let found = until_ended(context, alloc, previous).await?;
        let node = &found.node_name;
        let fetched = match found.client_status.known() {
            Some(ClientStatus::Lost | ClientStatus::Unknown) => {
                // The node may have returned, which does not show in the allocation's status.
                match alloc.expects_files_in(&Directory::Disk) {
                    true => fetch_from(context, alloc, (previous, node), root, 1)
                        .await
                        .map_err(|_| format!("node {node} has them, and cannot be reached")),
                    false => {
                        Err(format!("node {node} is gone, and the disk of the previous allocation with it"))
                    }
                }
            }
            _ => fetch_from(context, alloc, (previous, node), root, attempts).await,
        };
        match found.may_have_left_it_with() {
            Some(earlier) => (previous, failure) = (earlier, failure.or(fetched.err())),
            // Another allocation has taken the files, even one that a restore has lost. Had their writer removed them,
            // the servers would no longer expect any.
            None if alloc.expects_files_in(&Directory::Disk) && !sticky_disk::has_data(root, alloc) => {
                let missing = || format!("they are not where node {node} had them");
                return Err(failure.or(fetched.err()).unwrap_or_else(missing));
            }
            None => return fetched,
        }
    }
}

async fn fetch_from(
    context: &AllocContext,
    alloc: &Allocation,
    (previous, node): (AllocId, &str),
    root: &AllocDir,
    attempts: u32,
) -> Result<String, String> {
    let target = format!("/v1/client/allocation/{previous}/snapshot?namespace={}", alloc.namespace);
    let control = root.open_control().map_err(|error| format!("cannot prepare the download: {error}"))?;
    let arrived = transfer_patiently(context, alloc, &target, root, attempts).await;
    let taken = arrived.and_then(|arrived| sticky_disk::take_over_from(&arrived, alloc, root));
    // Remove the download directory, whether or not the migration succeeded.
    let _ = runtime::task::spawn_blocking(move || control.remove_all(ARRIVING)).await;
    match taken {
        Ok(()) => Ok(format!("The disk of the previous allocation was fetched from node {node}")),
        Err(why) => {
            Err(format!("the disk of the previous allocation on node {node} cannot be fetched: {why}"))
        }
    }
}

/// Waits until a predecessor has ended, or its node is gone.
async fn until_ended(context: &AllocContext, alloc: &Allocation, id: AllocId) -> Result<Predecessor, String> {
    let namespace = &alloc.namespace;
    let (mut index, mut silences) = (0, 0);
    loop {
        let target = format!("/v1/allocation/{id}?namespace={namespace}&index={index}&wait=30s");
        let why = match query_predecessor(context, &target).await {
            Ok(None) => return Err("the servers do not know the previous allocation any more".to_owned()),
            Ok(Some((found, next))) => match found.client_status.known() {
                Some(
                    ClientStatus::Complete
                    | ClientStatus::Failed
                    | ClientStatus::Lost
                    | ClientStatus::Unknown,
                ) => return Ok(found),
                _ => {
                    (index, silences) = (next, 0);
                    continue;
                }
            },
            Err(why) => why,
        };
        silences += 1;
        if silences > FAILURES_MAX {
            return Err(format!("cannot query the previous allocation: {why}"));
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Returns the predecessor and the response's index; `None` if the servers do not know it.
async fn query_predecessor(
    context: &AllocContext,
    target: &str,
) -> Result<Option<(Predecessor, u64)>, String> {
    let answer = api_client::get(&context.tasks.http_address, &context.tasks.access.token(), target).await?;
    if answer.status == StatusCode::NOT_FOUND {
        return Ok(None);
    }
    let index = answer.headers.get("x-nomad-index").and_then(|index| index.to_str().ok()?.parse().ok());
    let (status, body) = (answer.status, answer.whole().await?);
    if status != StatusCode::OK {
        return Err(format!("{status}: {}", String::from_utf8_lossy(&body)));
    }
    let found = serde_json::from_slice(&body).map_err(|error| error.to_string())?;
    Ok(Some((found, index.unwrap_or(0))))
}

async fn transfer_patiently(
    context: &AllocContext,
    alloc: &Allocation,
    target: &str,
    root: &AllocDir,
    attempts: u32,
) -> Result<Dir, String> {
    let mut attempt = 1;
    loop {
        match transfer(context, target, root).await {
            Ok(arrived) => return Ok(arrived),
            Err(Failure::Broken(why)) if attempt < attempts => {
                tracing::warn!(alloc = %alloc.id, attempt, why, "the migration of a disk has broken off; will retry");
            }
            Err(Failure::Broken(why) | Failure::Final(why)) => return Err(why),
        }
        attempt += 1;
        tokio::time::sleep(ATTEMPT_PAUSE).await;
    }
}

async fn transfer(context: &AllocContext, target: &str, root: &AllocDir) -> Result<Dir, Failure> {
    let token = context.tasks.access.token();
    let answer =
        tokio::time::timeout(PAUSE_MAX, api_client::get(&context.tasks.http_address, &token, target)).await;
    let answer = answer.unwrap_or_else(|_| Err(format!("no answer for {} s", PAUSE_MAX.as_secs())));
    let answer = answer.map_err(Failure::Broken)?;
    if answer.status != StatusCode::OK {
        let status = answer.status;
        let code = answer.headers.get(ErrorCode::HEADER).cloned();
        let why = String::from_utf8_lossy(&answer.whole().await.map_err(Failure::Broken)?).into_owned();
        let is_broken = status.is_server_error() || ErrorCode::of(code, &why) == ErrorCode::NoPathToNode;
        return Err(if is_broken { Failure::Broken(why) } else { Failure::Final(why) });
    }
    let (sender, pieces) = mpsc::channel(PIECES_MAX);
    // Dropping this future aborts the download, which ends the unpacking thread with a truncated archive.
    let _carrying = AbortOnDropHandle::new(runtime::task::spawn(carry(answer, sender)));
    let root = root.clone();
    let unpacked = runtime::task::spawn_blocking(move || {
        let mut reader = ChunkReader { pieces, rest: Bytes::new(), has_broken: false };
        unpack(&mut reader, &root).map_err(|error| {
            // The part that has arrived must not keep the disk full until the next attempt.
            let _ = root.open_control().and_then(|control| control.remove_all(ARRIVING));
            match error.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                    Failure::Broken("this node has no disk space for it".to_owned())
                }
                _ if reader.has_broken => Failure::Broken(error.to_string()),
                _ => Failure::Final(error.to_string()),
            }
        })
    });
    unpacked.await.map_err(|error| Failure::Final(error.to_string()))?
}

fn unpack(reader: &mut ChunkReader, root: &AllocDir) -> io::Result<Dir> {
    // An earlier agent may have left a part.
    let control = root.open_control()?;
    control.remove_all(ARRIVING)?;
    let into = control.keep_dir(ARRIVING, 0o700)?;
    archive::unpack(reader.take(BYTES_MAX), &root.control_path().join(ARRIVING)).map(|()| into)
}

async fn carry(mut answer: api_client::ApiResponse, to: mpsc::Sender<io::Result<Bytes>>) {
    while let Some(piece) = next(&mut answer.body).await {
        let last = piece.is_err();
        if to.send(piece).await.is_err() || last {
            return;
        }
    }
}

async fn next(body: &mut Incoming) -> Option<io::Result<Bytes>> {
    match tokio::time::timeout(PAUSE_MAX, body.frame()).await {
        Ok(None) => None,
        Ok(Some(frame)) => {
            Some(frame.map(|frame| frame.into_data().unwrap_or_default()).map_err(io::Error::other))
        }
        Err(_) => Some(Err(io::Error::other(format!("no data received for {} s", PAUSE_MAX.as_secs())))),
    }
}

/// A blocking reader over downloaded chunks.
struct ChunkReader {
    pieces: mpsc::Receiver<io::Result<Bytes>>,
    rest: Bytes,
    /// The connection has failed, and not the archive or the disk.
    has_broken: bool,
}

impl Read for ChunkReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.rest.is_empty() {
            match self.pieces.blocking_recv() {
                Some(piece) => self.rest = piece.inspect_err(|_| self.has_broken = true)?,
                None => return Ok(0),
            }
        }
        let length = self.rest.len().min(buffer.len());
        self.rest.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}
