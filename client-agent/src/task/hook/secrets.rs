//! Fetches the values of the task's `secret` blocks, anew for each start at which their source answers.

use std::collections::BTreeMap;

use drivers::Driver;
use model::job::{Secret, SecretProvider};

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::task::interpolate::Budget;
use crate::task::redaction::Redaction;
use crate::task::templates::event::killing;
use crate::task::templates::remote::Remotes;
use crate::task::templates::{Site, Templates};
use crate::task::vault_token::Token;
use crate::task::{consul_token, event, secret_blocks};

/// The most bytes that a task's secrets may have once a plugin has added to them.
const BYTES_MAX: usize = 4 << 20;

/// By `block.key`.
type Values = BTreeMap<String, String>;

/// Plugins come last, so that their `env` can have credentials from the other secrets.
pub(super) async fn fetch(preparation: &Preparation, driver: &dyn Driver) -> Result<(), HookFailure> {
    let site = &preparation.site;
    if site.task.secrets.is_empty() {
        return Ok(());
    }
    let (of_plugins, built_in): (Vec<_>, Vec<_>) =
        site.task.secrets.iter().partition(|block| matches!(block.provider, SecretProvider::Unknown(_)));
    let place = || Site::of(site, preparation.scope(driver), &preparation.context.node);
    let may_reuse = preparation.again && secret_blocks::are_kept(site);
    if let Some(values) = read(preparation, place(), &built_in, may_reuse).await?
        && let Some(values) = ask_plugins(preparation, place(), &of_plugins, values, may_reuse).await?
    {
        return secret_blocks::keep(site, &values).map_err(failed);
    }
    preparation.reuses("secrets");
    Ok(())
}

/// Waits for every secret. It reads them as the task's templates would, and so with the same rights. `None` if the last
/// values have to do.
async fn read(
    preparation: &Preparation,
    place: Site,
    blocks: &[&Secret],
    may_reuse: bool,
) -> Result<Option<Values>, HookFailure> {
    let (context, budget, mut values) = (&preparation.context, Budget::default(), Values::new());
    let queries = blocks.iter().map(|block| secret_blocks::query(block, &place.variables(&budget))).collect();
    budget.check().map_err(failed)?;
    let sources = consul_token::sources(context, &preparation.site);
    let remotes = Remotes::new(&sources, preparation.vault.as_deref().map(Token::access), None);
    let reading = Templates::new(place, queries, &context.answers, remotes);
    let answers = reading.texts(may_reuse, |event| preparation.emit(event)).await;
    let Some(answers) = answers.map_err(failed)? else { return Ok(None) };
    for (block, answer) in blocks.iter().zip(answers) {
        secret_blocks::add(&mut values, block, serde_json::from_slice(&answer).unwrap_or_default())
            .map_err(failed)?;
    }
    Ok(Some(values))
}

/// Adds the plugins' secrets to `values`. After a plugin's error, the restart policy decides.
async fn ask_plugins(
    preparation: &Preparation,
    place: Site,
    blocks: &[&Secret],
    mut values: Values,
    may_reuse: bool,
) -> Result<Option<Values>, HookFailure> {
    for block in blocks {
        let (budget, provider) = (Budget::default(), block.provider.as_str());
        let (path, env) = {
            let variables = place.variables(&budget).with_secrets(&values);
            let env = block.env.iter().map(|(name, value)| (name.as_str(), variables.text(value)));
            (variables.text(&block.path), env.collect())
        };
        budget.check().map_err(failed)?;
        match preparation.context.secret_plugins.fetch(provider, &path, env, &preparation.site.alloc).await {
            Ok(secret) => secret_blocks::add(&mut values, block, secret).map_err(failed)?,
            Err(error) if may_reuse && error.is_timeout() => return Ok(None),
            Err(error) => {
                let why = Redaction::new(values.into_values()).text(&error.to_string());
                let message = format!("secret {:?}: plugin {provider:?}: {why:.500}", block.name);
                return Err(HookFailure::retriable(event::hook_failed(now_ns(), &message)));
            }
        }
        if values.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>() > BYTES_MAX {
            return Err(failed(format_args!("they have more than the limit of {} MiB", BYTES_MAX >> 20)));
        }
    }
    Ok(Some(values))
}

fn failed(why: impl std::fmt::Display) -> HookFailure {
    HookFailure::end(killing(now_ns(), &format!("Secrets: {why}")))
}
