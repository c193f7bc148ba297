//! Gives the task its signed identities, as variables and files.

use std::pin::pin;

use tokio::time::timeout;

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::task::{event, identities, kept};

pub(super) async fn provide(preparation: &Preparation) -> Result<(), HookFailure> {
    if !identities::needed(&preparation.site.task) {
        return Ok(());
    }
    sign_or_reuse(preparation).await.map_err(|why| HookFailure::of_step("identity", &why))
}

async fn sign_or_reuse(preparation: &Preparation) -> Result<(), String> {
    let mut signing = pin!(identities::provide(&preparation.context, &preparation.site));
    if preparation.again {
        if let Ok(provided) = timeout(kept::PATIENCE, &mut signing).await {
            return provided;
        }
        if identities::provide_kept(&preparation.context.node.now(), &preparation.site)? {
            preparation.reuses("identities");
            return Ok(());
        }
        let message = "Waiting for a server, because an identity has expired";
        preparation.emit(event::source_away(now_ns(), message.to_owned()));
    }
    signing.await
}
