//! Pulls images. Tasks that need the same image share one pull.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bollard::auth::DockerCredentials;
use bollard::models::ImageInspect;
use bollard::query_parameters::{CreateImageOptions, InspectImageOptions};
use driver_options::docker::Login;
use futures::StreamExt;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::create_request::some;
use super::engine::{Engine, explain, status, with_retry};
use super::pull_errors::advised;

type Outcome = Result<(), String>;
/// Image name and credentials.
type Key = (String, Option<Login>);

/// Pulls in progress.
#[derive(Default)]
pub(super) struct Images(Mutex<BTreeMap<Key, Weak<OnceCell<Outcome>>>>);

#[derive(Debug, Clone, Copy)]
pub(super) struct PullTimeouts {
    /// Limit for the whole pull.
    pub(super) whole: Duration,
    /// Limit between two progress messages.
    pub(super) pause: Duration,
}

/// Repository and tag of an image's name; `latest` where it names none. A digest counts as a tag.
pub(super) fn parts(image: &str) -> (&str, &str) {
    if let Some((repository, digest)) = image.split_once('@') {
        return (repository, digest);
    }
    match image.rsplit_once(':') {
        // The colon of a registry's port is followed by a path.
        Some((repository, tag)) if !tag.contains('/') => (repository, tag),
        _ => (image, "latest"),
    }
}

impl Images {
    /// Pulls an image, or joins a pull of it that is in progress.
    pub(super) async fn pull(
        &self,
        engine: &Engine,
        image: &str,
        login: Option<Login>,
        timeout: PullTimeouts,
    ) -> Outcome {
        let key = (image.to_owned(), login.clone());
        let cell = {
            let mut under_way = self.0.lock();
            under_way.retain(|_, cell| cell.strong_count() > 0);
            let known = under_way.get(&key).and_then(Weak::upgrade);
            known.unwrap_or_else(|| {
                let cell = Arc::default();
                under_way.insert(key, Arc::downgrade(&cell));
                cell
            })
        };
        cell.get_or_init(|| download(engine, image, login, timeout)).await.clone()
    }
}

async fn download(engine: &Engine, image: &str, login: Option<Login>, timeout: PullTimeouts) -> Outcome {
    let failed = |why: String| format!("Failed to pull `{image}`: {}", advised(&why));
    match tokio::time::timeout(timeout.whole, stream(engine, image, login, timeout.pause)).await {
        Ok(done) => done.map_err(failed),
        Err(_) => Err(failed(format!("the download took longer than {} s", timeout.whole.as_secs()))),
    }
}

async fn stream(engine: &Engine, image: &str, login: Option<Login>, pause: Duration) -> Outcome {
    let client = engine.long_poll_client().map_err(|error| explain(&error))?;
    let (repository, tag) = parts(image);
    let options = CreateImageOptions {
        from_image: Some(repository.to_owned()),
        tag: Some(tag.to_owned()),
        ..CreateImageOptions::default()
    };
    let credentials = login.map(|login| DockerCredentials {
        username: some(login.username),
        password: some(login.password),
        email: some(login.email),
        serveraddress: some(login.server),
        identitytoken: some(login.identity_token),
        ..DockerCredentials::default()
    });
    let mut steps = Box::pin(client.create_image(Some(options), None, credentials));
    loop {
        match tokio::time::timeout(pause, steps.next()).await {
            Ok(None) => return Ok(()),
            Ok(Some(Ok(step))) => {
                if let Some(error) = step.error_detail.and_then(|detail| detail.message) {
                    return Err(format!("Error response from daemon: {error}"));
                }
            }
            Ok(Some(Err(error))) => return Err(explain(&error)),
            Err(_) => return Err(format!("no progress for {} s", pause.as_secs())),
        }
    }
}

/// The id of a local image, if it exists. Waits for a restarting engine.
pub(super) async fn find(engine: &Engine, image: &str) -> Result<Option<String>, String> {
    Ok(inspect(engine, image).await?.and_then(|found| found.id))
}

/// `None` if the engine lacks the image.
pub(super) async fn inspect(engine: &Engine, image: &str) -> Result<Option<ImageInspect>, String> {
    match with_retry(|| async { engine.client()?.inspect_image(image, None::<InspectImageOptions>).await })
        .await
    {
        Ok(found) => Ok(Some(found)),
        Err(error) if status(&error) == Some(404) => Ok(None),
        Err(error) => Err(explain(&error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn image_names_split_into_repository_and_tag() {
        let cases = [
            ("box", ("box", "latest")),
            ("box:1", ("box", "1")),
            ("127.0.0.1:5000/box", ("127.0.0.1:5000/box", "latest")),
            ("127.0.0.1:5000/a/box:2", ("127.0.0.1:5000/a/box", "2")),
            ("box@sha256:ab", ("box", "sha256:ab")),
        ];
        for (image, expected) in cases {
            assert_eq!(parts(image), expected, "{image}");
        }
    }
}
