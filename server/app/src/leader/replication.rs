//! Copies the shared objects of the authoritative region into this one. See `docs/internals/regions.md`.

mod losses;
mod write;

use std::sync::Arc;
use std::time::Duration;

use api::replication::ReplicationStatus;
use controllers::replica::{Original, Told};
use model::codec::{CodecError, decode};
use proto::v1::federation_client::FederationClient;
use proto::v1::{FollowRequest, SharedBatch};
use state::State;
use state::shared::Shared;
use tokio::time::sleep;

use crate::App;
use crate::requests::error::ApiError;

/// The pause after a failure.
const AGAIN: Duration = Duration::from_millis(250);
/// How often an object that could not be deleted is looked at again.
const KEPT_EVERY: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
enum ReplicationError {
    #[error("acl.replication_token is not set")]
    NoToken,
    #[error("the authoritative region sends nothing: {0}")]
    Source(String),
    #[error("the authoritative region sends what this release cannot read: {0}")]
    Unreadable(#[from] CodecError),
    #[error("cannot save this region's own objects before they are lost: {0}")]
    Save(#[from] std::io::Error),
    #[error("cannot write to this region: {}", .0.text())]
    Write(ApiError),
}

/// Runs until it is dropped with its tenure.
pub(super) async fn run(app: Arc<App>) {
    let Some(region) = app.regions().followed() else { return };
    *app.leader.replication.lock() = ReplicationStatus::default();
    loop {
        let Err(error) = follow(&app, region).await else { continue };
        let error = error.to_string();
        let now = ReplicationStatus { error: error.clone(), ..ReplicationStatus::default() };
        if std::mem::replace(&mut *app.leader.replication.lock(), now).error != error {
            tracing::warn!(
                region,
                error,
                "cannot copy from the authoritative region; nothing is deleted meanwhile"
            );
        }
        sleep(AGAIN).await;
    }
}

/// Follows one stream until it fails. Returns early, without an error, if it has to be read again from its start.
async fn follow(app: &App, region: &str) -> Result<(), ReplicationError> {
    let token = Some(&app.options.acl.replication_token).filter(|token| !token.is_empty());
    let request =
        FollowRequest { region: region.to_owned(), token: token.ok_or(ReplicationError::NoToken)?.clone() };
    let call = |mut client: FederationClient<_>| {
        let request = request.clone();
        async move { client.follow(request).await }
    };
    let (mut batches, address) = app.regions().ask(region, call).await.map_err(ReplicationError::Source)?;
    let (mut arriving, mut kept, mut is_first) = (Told::new(), Told::new(), true);
    loop {
        let batch = tokio::select! {
            batch = batches.message() => batch.map_err(|status| ReplicationError::Source(status.message().to_owned()))?,
            () = app.regions().silent(region, &address) => None,
            () = sleep(KEPT_EVERY), if !kept.is_empty() => {
                kept = write::all(app, kept).await?;
                continue;
            }
        };
        let batch =
            batch.ok_or_else(|| ReplicationError::Source("its server has stopped answering".to_owned()))?;
        read(&batch, app.regions().own(), &mut arriving)?;
        if !batch.complete {
            continue;
        }
        if std::mem::take(&mut is_first) {
            for key in app.state().shared_that_differ(&State::new()) {
                arriving.entry(key).or_insert(None);
            }
            if !app.state().follows(&batch.cluster_id)
                && losses::announce(app, &arriving, batch.cluster_id).await?
            {
                return Ok(());
            }
            tracing::info!(region, "copying from the authoritative region");
        }
        kept.append(&mut arriving);
        kept = write::all(app, kept).await?;
    }
}

fn read(batch: &SharedBatch, own_region: &str, into: &mut Told) -> Result<(), CodecError> {
    for change in &batch.changes {
        let object = match (!change.object.is_empty()).then(|| decode(&change.object)).transpose()? {
            Some(Shared::Quota(quota)) => Some(Shared::Quota(quota.in_region(own_region))),
            other => other,
        };
        into.insert(
            decode(&change.key)?,
            object.map(|object| Original { object, secret: change.secret.clone() }),
        );
    }
    Ok(())
}
