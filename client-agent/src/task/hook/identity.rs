//! Gives the task its signed identities, as variables and files.

use super::{HookFailure, Preparation};
use crate::task::identities;

pub(super) async fn provide(preparation: &Preparation) -> Result<(), HookFailure> {
    if !identities::needed(&preparation.site.task) {
        return Ok(());
    }
    let provided = identities::provide(&preparation.context, &preparation.site).await;
    provided.map_err(|why| HookFailure::of_step("identity", &why))
}
