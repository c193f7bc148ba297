//! Commits what the authoritative region has said.

use api::replication::ReplicationStatus;
use controllers::replica::{self, Original, Told, Write};
use futures::{StreamExt, TryStreamExt};

use super::ReplicationError;
use crate::App;
use crate::requests::error::ApiError;

/// Each object is a command of its own, because its index identifies it. This many share the log's syncs.
const IN_FLIGHT: usize = 256;

/// Returns the deletions that have to wait, because the objects are in use here.
pub(super) async fn all(app: &App, told: Told) -> Result<Told, ReplicationError> {
    app.keys().fetch_missing_keys().await;
    let stages =
        replica::plan(&app.state(), &told, |key, mut object| app.regions().take_secret(key, &mut object));
    let (mut kept, mut reasons) = (Told::new(), Vec::new());
    for stage in stages {
        let (state, mut writes) = (app.state(), Vec::new());
        for (key, original) in stage {
            match original.is_none().then(|| state.users_of(&key)).flatten() {
                Some(users) => {
                    reasons.push(format!("{key} has {users}"));
                    kept.insert(key, None);
                }
                None => writes.push(one(app, (key, original))),
            }
        }
        let written = futures::stream::iter(writes).buffer_unordered(IN_FLIGHT);
        written.try_collect::<()>().await.map_err(ReplicationError::Write)?;
    }
    let now = ReplicationStatus { up_to_date: true, kept: reasons.clone(), ..ReplicationStatus::default() };
    if std::mem::replace(&mut *app.leader.replication.lock(), now).kept != reasons && !reasons.is_empty() {
        tracing::warn!(
            ?reasons,
            "the authoritative region lacks these objects; they stay while they are in use"
        );
    }
    Ok(kept)
}

async fn one(app: &App, (key, original): Write) -> Result<(), ApiError> {
    let Some(Original { mut object, secret }) = original else {
        return app.operate(key.delete()).await.map(drop);
    };
    if let Some(sealed) = object.sealed_mut().filter(|_| !secret.is_empty()) {
        *sealed = app.acls().seal_secret(&key.1, &secret).await?;
    }
    app.operate(object.put()).await.map(drop)
}
