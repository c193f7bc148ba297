//! Logs a task with the identity `consul_default` in to Consul. Its token lasts until the allocation ends.

use std::sync::Arc;

use proto::CONSUL_TASK_IDENTITY;
use tokio::time::timeout;

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::peers::consul::ledger::Holder;
use crate::peers::consul::login::Login;
use crate::task::{consul_token, event, kept};

const FILE: &str = "consul_token";

pub(super) async fn provide(preparation: &Preparation) -> Result<(), HookFailure> {
    let Preparation { context, site, .. } = preparation;
    let has_identity = site.task.identities.iter().any(|identity| identity.name == CONSUL_TASK_IDENTITY);
    if !has_identity || context.inputs.consul.is_before_logins(site.alloc.id) {
        return Ok(());
    }
    if !preparation.again {
        log_in(preparation).await?;
    } else if let Ok(outcome) = timeout(kept::PATIENCE, log_in(preparation)).await {
        outcome?;
    } else {
        preparation.reuses("token for Consul");
    }
    let Some(token) = consul_token::own(&context.inputs, site) else { return Ok(()) };
    let written = site.dirs.write("secrets", FILE, token.as_bytes());
    written.map_err(|error| HookFailure::of_step("consul", &format!("cannot write the token: {error}")))
}

/// Keeps a token that Consul does not refuse. After a failure, the restart policy decides.
async fn log_in(preparation: &Preparation) -> Result<(), HookFailure> {
    let Preparation { context, site, .. } = preparation;
    let Some(api) = context.consul.decided().await else { return Ok(()) };
    let known = consul_token::own(&context.inputs, site);
    if let Some(token) = &known
        && !api.has_lost(token).await
    {
        return Ok(());
    }
    let (ledger, holder) = (Arc::clone(&context.inputs.consul), Holder::Task(site.task.name.clone()));
    let login = Login { api, ledger, alloc: site.alloc.id, holder };
    let Err(why) = sign_and_send(preparation, &login).await else { return Ok(()) };
    // A task that has had a token depends on it.
    if login.is_demanded() || known.is_some() {
        let message = format!("consul: cannot log in with the identity {CONSUL_TASK_IDENTITY}: {why}");
        return Err(HookFailure::retriable(event::hook_failed(now_ns(), &message)));
    }
    preparation.emit(event::no_consul_token(now_ns(), &why));
    Ok(())
}

async fn sign_and_send(preparation: &Preparation, login: &Login) -> Result<(), String> {
    let signed = preparation.context.signing.sign(login.alloc, &preparation.site.task.name).await?;
    let identity = signed.into_iter().find(|identity| identity.name == CONSUL_TASK_IDENTITY);
    login.with(&identity.ok_or("the server signed no such identity")?.token).await.map_err(|why| why.message)
}
