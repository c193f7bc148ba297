//! Follows one secret for a task's templates: renews its lease, and reads it again in time.

use std::time::Duration;

use config::{Retry, Template as Settings};
use serde_json::{Value, json};
use template::VaultRead;
use tokio::time::{Instant, sleep};

use super::Access;
use super::held::Held;
use crate::peers::json_client::Failure;
use crate::peers::publisher::Publisher;

/// How long a secret may stay forbidden or missing before a task that waits for it fails, without `vault_retry`.
const PATIENCE: Duration = Duration::from_secs(300);
const PAUSE_MIN: Duration = Duration::from_millis(250);
const USUAL_RETRY: Retry = Retry { attempts: 0, backoff: PAUSE_MIN, max_backoff: Duration::from_secs(5) };

/// Publishes each new value. Once there is one, failures leave the task running with it.
///
/// `keep` gets each secret that a second request would not give again. `earlier` is the last of them from before a
/// restart of the agent, which serves for as long as it would have without that.
pub(crate) async fn follow(
    access: Access,
    read: VaultRead,
    settings: &Settings,
    publisher: Publisher,
    earlier: Option<Held>,
    keep: impl Fn(&Held),
) {
    let (mut token, mut place) = (access.token.clone(), None);
    let (began, mut has_value, mut repeated) = (Instant::now(), false, 0_u32);
    let gives_up = |repeated| {
        settings.vault_retry.map_or(began.elapsed() > PATIENCE, |retry| retry.is_used_up(repeated))
    };
    let unleased = settings.vault_default_lease_duration.filter(|set| !set.is_zero());
    let current = token.borrow_and_update().clone();
    if let Some(held) = earlier.filter(|held| held.outlasts_change_to(&current)) {
        has_value = true;
        publisher.publish(Ok(held.secret.clone()));
        held.hold(&access, &mut token, unleased).await;
    }
    loop {
        let current = token.borrow_and_update().clone();
        match fetch(&access, &read, &mut place).await {
            Ok(secret) => {
                (has_value, repeated) = (true, 0);
                if place.as_ref().is_some_and(|place| place.key_value) && !read.writes() {
                    publisher.publish(Ok(secret));
                    tokio::select! {
                        () = sleep(unleased.unwrap_or(access.vault.settings.poll_interval).max(PAUSE_MIN)) => {}
                        Ok(()) = token.changed() => {}
                    }
                } else {
                    let held = Held::new(secret, &current);
                    keep(&held);
                    publisher.publish(Ok(held.secret.clone()));
                    held.hold(&access, &mut token, unleased).await;
                }
            }
            Err(error) if !has_value && gives_up(repeated) => {
                return publisher.publish(Err(error.message));
            }
            Err(error) => {
                if repeated == 0 {
                    tracing::warn!(path = read.path, %error, "cannot read a secret for a template; retrying");
                }
                place = None;
                sleep(settings.vault_retry.unwrap_or(USUAL_RETRY).pause(repeated)).await;
                repeated = repeated.saturating_add(1);
            }
        }
    }
}

/// Publishes a key-value secret ahead of its next poll. It leaves other secrets alone, because each read makes a new one.
pub(crate) async fn poll_now(access: &Access, read: &VaultRead, publisher: Publisher) -> Result<(), Failure> {
    let place = locate(access, read).await?;
    if place.key_value && !read.writes() {
        publisher.publish(Ok(fetch(access, read, &mut Some(place)).await?));
    }
    Ok(())
}

/// Where a secret is, which depends on the version of its engine.
struct Place {
    path: String,
    key_value: bool,
    versioned: bool,
}

async fn locate(access: &Access, read: &VaultRead) -> Result<Place, Failure> {
    let plain = read.path.split('?').next().unwrap_or_default();
    let mount = match access.call(&format!("sys/internal/ui/mounts/{plain}"), None).await {
        Err(why) if why.refused => Value::Null,
        answer => answer?["data"].take(),
    };
    let (root, versioned) = (mount["path"].as_str().unwrap_or_default(), mount["options"]["version"] == "2");
    let path = if read.list { format!("{plain}/?list=true") } else { read.path.clone() };
    let path = match path.strip_prefix(root) {
        Some(rest)
            if versioned && !["data/", "metadata/", "subkeys/"].iter().any(|part| rest.starts_with(part)) =>
        {
            format!("{root}{}/{rest}", if read.list { "metadata" } else { "data" })
        }
        _ => path,
    };
    Ok(Place {
        path,
        versioned,
        key_value: versioned || matches!(mount["type"].as_str(), Some("kv" | "generic")),
    })
}

async fn fetch(access: &Access, read: &VaultRead, place: &mut Option<Place>) -> Result<Value, Failure> {
    let place = match place {
        Some(place) => place,
        None => place.insert(locate(access, read).await?),
    };
    let body = if place.versioned { json!({"data": read.write}) } else { json!(read.write) };
    let mut secret = access.call(&place.path, read.writes().then_some(&body)).await?;
    match secret.as_object_mut() {
        // It differs in every answer, and would render the templates for nothing.
        Some(fields) => drop(fields.remove("request_id")),
        None if read.list || place.key_value && read.writes() => {}
        None => return Err(Failure { message: format!("no secret exists at {}", read.path), refused: true }),
    }
    Ok(secret)
}
