//! Ensures that the cluster has a root key that the leader holds, rotates it, and removes retired ones. This runs
//! alongside the tenure, because generating a key is slow and only variables and identities need it.

use std::sync::Arc;
use std::time::Duration;

use controllers::root_keys::{KEYS_MAX, Step, collectable, next_step};
use model::RootKey;
use state::{Command, Operation, Table};
use tokio::time::{Instant, sleep};

use crate::App;
use crate::requests::error::ApiError;

const RETRY: Duration = Duration::from_secs(1);
/// A wait ends after this time, because the clock may have been set or the feature level may have risen.
const WAIT_MAX: Duration = Duration::from_mins(1);

/// Runs until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>) {
    tokio::join!(rotate(&app), collect(&app));
}

async fn rotate(app: &Arc<App>) {
    loop {
        let seen = app.state().table_index(Table::RootKeys);
        match step(app).await {
            Ok(pause) => app.tables.changed(&[Table::RootKeys], seen, Instant::now() + pause).await,
            Err(error) => {
                tracing::warn!(?error, "failed to generate root key; will retry");
                sleep(RETRY).await;
            }
        }
    }
}

/// Does what is due. Returns how long to wait unless the keys change.
async fn step(app: &Arc<App>) -> Result<Duration, ApiError> {
    let active = app.state().root_keys().find(|key| key.active).cloned();
    let active = match active {
        Some(key) if app.keys().key(&key.id).await.is_some() => key,
        _ => return generate(app, None).await.map(|()| RETRY),
    };
    let step = next_step(&app.state(), &active, app.options.root_keys, app.clock.now_ns());
    match step {
        Step::Wait(ns) => return Ok(Duration::from_nanos(ns.unsigned_abs()).min(WAIT_MAX)),
        Step::Full => tracing::warn!("the root key does not rotate while there are {KEYS_MAX} keys"),
        Step::Prepublish(at_ns) => generate(app, Some(at_ns)).await?,
        Step::Activate(key) => activate(app, &key).await?,
    }
    Ok(WAIT_MAX)
}

async fn generate(app: &Arc<App>, publish_time_ns: Option<i64>) -> Result<(), ApiError> {
    let (_, id) = app.keys().rotate_key(publish_time_ns).await?;
    tracing::info!(key = id, prepublished = publish_time_ns.is_some(), "generated root key");
    Ok(())
}

async fn activate(app: &Arc<App>, key: &RootKey) -> Result<(), ApiError> {
    let Some(secrets) = app.keys().key(&key.id).await else { return generate(app, None).await };
    // The servers may be others than those that got the key when it was made.
    app.keys().share_key(&secrets).await?;
    app.propose(Command::PutRootKey { key: RootKey { active: true, ..key.clone() } }).await?;
    tracing::info!(key = key.id, "the prepublished root key is due");
    Ok(())
}

async fn collect(app: &Arc<App>) {
    let times = app.options.root_keys;
    loop {
        sleep(Duration::from_millis(times.gc_interval_ms).max(RETRY)).await;
        let (state, now_ns) = (app.state(), app.clock.now_ns());
        let walk = runtime::task::spawn_blocking(move || collectable(&state, times, now_ns));
        for id in walk.await.unwrap_or_default() {
            match app.operate(Operation::RemoveRootKey { id: id.clone() }).await {
                Ok(_) => tracing::info!(key = id, "removed a root key that nothing needs"),
                Err(error) => tracing::debug!(key = id, ?error, "failed to remove a root key"),
            }
        }
    }
}
