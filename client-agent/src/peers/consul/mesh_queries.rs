//! Follows the mesh in a real Consul for all proxies of the node, on a bounded number of connections.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use model::AllocId;
use model::mesh::Read;
use model::mesh::consul::{UNNAMED, Verdict};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::REQUEST_TIMEOUT;
use super::mesh::AsService;

/// Consul allows a client 200 connections by default, and templates need some of them. Further queries poll.
const BLOCKING_MAX: usize = 48;
const POLLS_AT_ONCE: usize = 8;
const POLL: Duration = Duration::from_secs(2);
const WAIT: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(100);
const RETRY: Duration = Duration::from_secs(1);

/// A response in Consul's form, from Consul or from the servers.
#[derive(Clone, PartialEq)]
pub(crate) struct Reply {
    pub(crate) json: String,
    /// With a list of intentions, whether its source allows a call that none of them matches.
    pub(crate) allows_unmatched: bool,
}

/// `None` before the first response or failure.
pub(crate) type Latest = Option<Result<Reply, String>>;

/// The path, and the service if it reads with a token of its own.
type Key = (String, Option<(AllocId, String)>);

pub(crate) struct MeshQueries {
    running: Mutex<BTreeMap<Key, Weak<SharedQuery>>>,
    blocking: Semaphore,
    polling: Semaphore,
}

/// It runs until its last user drops it.
pub(crate) struct SharedQuery {
    pub(crate) latest: watch::Sender<Latest>,
    _task: AbortOnDropHandle<()>,
}

impl Default for MeshQueries {
    fn default() -> Self {
        MeshQueries {
            running: Mutex::default(),
            blocking: Semaphore::new(BLOCKING_MAX),
            polling: Semaphore::new(POLLS_AT_ONCE),
        }
    }
}

impl MeshQueries {
    /// Only services with the same token share a query, except for the roots, which are public.
    pub(crate) fn share(&self, path: String, reader: &AsService, logs_in: bool) -> Arc<SharedQuery> {
        let is_private = logs_in && Read::parse(&path) != Some(Read::Roots);
        let key = (path.clone(), is_private.then(|| (reader.alloc, reader.service.clone())));
        let mut running = self.running.lock();
        running.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            let latest = watch::Sender::new(None);
            let task =
                runtime::task::spawn_owned("mesh-consul", follow(reader.clone(), path, latest.clone()));
            let query = Arc::new(SharedQuery { latest, _task: task });
            running.retain(|_, query| query.strong_count() > 0);
            running.insert(key, Arc::downgrade(&query));
            query
        })
    }
}

async fn follow(reader: AsService, path: String, latest: watch::Sender<Latest>) {
    let (queries, mut index, mut has_failed) = (&reader.link.mesh_queries, 0, false);
    let mut may_block = None;
    loop {
        may_block = may_block.or_else(|| queries.blocking.try_acquire().ok());
        let turn = if may_block.is_some() { None } else { queries.polling.acquire().await.ok() };
        let result = read(&reader, &path, if may_block.is_some() { index } else { 0 }).await;
        drop(turn);
        if let Err(error) = &result {
            reader.token().inspect(|token| reader.ledger.doubt(token));
            if !has_failed {
                tracing::warn!(
                    path,
                    error,
                    "cannot read the mesh from Consul; the proxies keep what they have"
                );
            }
        }
        // A restarted Consul may count from the beginning.
        (index, has_failed) = (result.as_ref().map_or(0, |(_, index)| *index), result.is_err());
        latest.send_if_modified(|known| known.replace(result.map(|(reply, _)| reply)) != *known);
        sleep(match (&may_block, index) {
            (None, _) => POLL,
            (_, 0) => RETRY,
            _ => PAUSE,
        })
        .await;
    }
}

/// Waits for a change after `index`, and returns the new one too.
async fn read(reader: &AsService, path: &str, index: u64) -> Result<(Reply, u64), String> {
    let asked = Read::parse(path);
    let api = reader.link.api().filter(|_| asked == Some(Read::Roots)).map_or_else(|| reader.api(), Ok)?;
    let joint = if path.contains('?') { '&' } else { '?' };
    let target = format!("{path}{joint}wait={}s&index={index}", WAIT.as_secs());
    let limit = if index == 0 { REQUEST_TIMEOUT } else { 2 * WAIT };
    let mut response = api.send_within(&target, None, limit).await.map_err(|error| error.message)?;
    let mut allows_unmatched = false;
    if let Some(Read::Callers(service)) = asked {
        // Go writes an empty list as null.
        if let Some(list) = response.body.get_mut(service).filter(|list| list.is_null()) {
            *list = serde_json::json!([]);
        }
        let check = format!("connect/intentions/check?source={UNNAMED}&destination={service}");
        let verdict = api.send(&check, None, REQUEST_TIMEOUT).await.map_err(|error| error.message)?;
        allows_unmatched = serde_json::from_value::<Verdict>(verdict.body)
            .map_err(|error| format!("{check}: {error}"))?
            .allowed;
    }
    Ok((
        Reply { json: response.body.to_string(), allows_unmatched },
        super::read::number(&response, "x-consul-index"),
    ))
}
