//! Stores the settings of a proxy. Its first start waits until they are whole.

use tokio::time::{Instant, timeout_at};

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::task::mesh::{Feed, Lack};
use crate::task::{event, kept};

pub(super) async fn provide(preparation: &Preparation) -> Result<(), HookFailure> {
    if preparation.site.task.driver != model::mesh::PROXY {
        return Ok(());
    }
    let mut feed = Feed::new(&preparation.context, &preparation.site)
        .map_err(|why| HookFailure::of_step("connect", &why))?;
    let (mut until, mut why, mut told) =
        (Instant::now() + kept::PATIENCE, Lack::NoResponse.to_string(), None);
    loop {
        match timeout_at(until, feed.next()).await {
            Ok(Ok(())) => break,
            Ok(Err(lack @ Lack::Unusable(sidecar::TlsError::Curve(_)))) if !feed.has_stored => {
                return Err(HookFailure::of_step("connect", &lack.to_string()));
            }
            Ok(Err(lack)) => why = lack.to_string(),
            Err(_) if feed.has_stored => break preparation.reuses("certificate, intentions and instances"),
            Err(_) => {
                until += kept::PATIENCE;
                if told.replace(why.clone()).as_ref() != Some(&why) {
                    let message = format!("Waiting for the certificate and the intentions: {why}");
                    preparation.emit(event::source_away(now_ns(), message));
                }
            }
        }
    }
    let failed =
        |error| event::hook_failed(now_ns(), &format!("connect: cannot store the proxy's settings: {error}"));
    feed.store().await.map_err(|error| HookFailure::retriable(failed(error)))
}
