//! Logs a task with the identity `consul_default` in to Consul.

use proto::CONSUL_TASK_IDENTITY;
use tokio::time::timeout;

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::task::{consul_token, event, kept};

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
    consul_token::write_file(context, site).map_err(|why| HookFailure::of_step("consul", &why))
}

/// Keeps a token that Consul does not refuse. After a failure, the restart policy decides.
async fn log_in(preparation: &Preparation) -> Result<(), HookFailure> {
    let Preparation { context, site, .. } = preparation;
    let Some(api) = context.consul.decided().await else { return Ok(()) };
    let known = consul_token::own(&context.inputs, site);
    if let Some(token) = &known {
        context.inputs.consul.doubt(token);
        if !api.needs_new_login(&context.inputs.consul, token).await {
            return Ok(());
        }
    }
    let login = consul_token::login(context, site, api);
    let Err(why) = consul_token::sign_and_send(context, site, &login).await else { return Ok(()) };
    // A task that has had a token depends on it.
    if login.is_demanded() || known.is_some() {
        let message = format!("consul: cannot log in with the identity {CONSUL_TASK_IDENTITY}: {why}");
        return Err(HookFailure::retriable(event::hook_failed(now_ns(), &message)));
    }
    preparation.emit(event::no_consul_token(now_ns(), &why));
    Ok(())
}
