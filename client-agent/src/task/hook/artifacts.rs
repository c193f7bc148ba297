//! Fetches the task's artifacts, each in a process of its own. They are fetched once for an allocation, and those in
//! `secrets` again after a reboot.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use artifact::{Mode, Order, Request};
use drivers::Driver;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};
use gotext::{Redaction, url_secrets, without_url_secrets};
use model::job::Artifact;
use nix::unistd::User;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::task::config::TaskSite;
use crate::task::event;
use crate::task::interpolate::Budget;
use crate::task::templates::Site;

/// Artifacts of one task that are fetched at a time.
const AT_ONCE: usize = 3;
/// A shorter value, such as the user `git`, would be found in unrelated words of a reason.
const SECRET_BYTES_MIN: usize = 6;
const DESTINATION_DEFAULT: &str = "local/";
/// The search path, proxy and certificate variables that the fetch process inherits from the agent.
const INHERITED: &[&str] = &[
    "PATH",
    "HTTP_PROXY",
    "HTTPS_PROXY",
    "NO_PROXY",
    "http_proxy",
    "https_proxy",
    "no_proxy",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
];

pub(super) async fn fetch(preparation: &Preparation, driver: &dyn Driver) -> Result<(), HookFailure> {
    let artifacts = &preparation.site.task.artifacts;
    if artifacts.is_empty() {
        return Ok(());
    }
    let place = Site::of(&preparation.site, preparation.scope(driver), &preparation.context.node);
    let is_due = |(number, artifact): &(usize, &Artifact)| {
        let request =
            request(&preparation.site, &place, artifact, *number, preparation.context.artifacts.limits);
        !preparation.furnished
            || request.is_ok_and(|request| request.destination.starts_with(&preparation.site.dirs.secrets))
    };
    let due = artifacts.iter().enumerate().filter(is_due);
    let fetching: Vec<BoxFuture<'_, Result<(), HookFailure>>> =
        due.map(|(number, artifact)| fetch_one(preparation, &place, artifact, number).boxed()).collect();
    if !fetching.is_empty() {
        preparation.emit(event::downloading_artifacts(now_ns()));
    }
    stream::iter(fetching).buffer_unordered(AT_ONCE).try_collect().await
}

async fn fetch_one(
    preparation: &Preparation,
    place: &Site,
    artifact: &Artifact,
    number: usize,
) -> Result<(), HookFailure> {
    let fetched =
        match request(&preparation.site, place, artifact, number, preparation.context.artifacts.limits) {
            Ok(request) => run(preparation, request).await,
            Err(why) => Err(why),
        };
    fetched.map_err(|why| {
        let why = failure_without_secrets(&place.variables(&Budget::default()).artifact(artifact), &why);
        HookFailure::retriable(event::artifact_failed(now_ns(), &why))
    })
}

/// The text for an event and the log. The reason may repeat a part of the source or an option.
fn failure_without_secrets(artifact: &Artifact, why: &str) -> String {
    let source = &artifact.getter_source;
    let options = artifact.getter_options.0.iter().map(|(name, value)| format!("?{name}={value}"));
    let mut redaction = Redaction::default();
    for address in options.chain([source.clone()]) {
        let parts = url_secrets(&address).flat_map(|secret| secret.split(':'));
        parts.filter(|part| part.len() >= SECRET_BYTES_MIN).for_each(|part| redaction.add(part));
    }
    let why = redaction.shown(why, "<redacted>", why.len());
    format!("failed to download artifact {:?}: {why}", without_url_secrets(source))
}

pub(crate) fn request(
    site: &TaskSite,
    place: &Site,
    artifact: &Artifact,
    number: usize,
    limits: artifact::Limits,
) -> Result<Request, String> {
    let budget = Budget::default();
    let variables = place.variables(&budget);
    let artifact = variables.artifact(artifact);
    let destination = match artifact.relative_dest.as_deref().unwrap_or_default() {
        "" => DESTINATION_DEFAULT,
        asked => asked,
    };
    let owner = match artifact.chown {
        true => Some(owner(&variables.text(&site.task.user))?),
        false => None,
    };
    let request = Request {
        source: artifact.getter_source,
        options: artifact.getter_options.0,
        headers: artifact.getter_headers.0,
        mode: match artifact.getter_mode.as_deref().unwrap_or_default() {
            "" | "any" => Mode::Any,
            "file" => Mode::File,
            "dir" => Mode::Dir,
            other => return Err(format!("the mode {other:?} is not any, file or dir")),
        },
        insecure: artifact.getter_insecure,
        destination: place.root.path().join(place.locate(destination)?),
        scratch: site.dirs.control.join(format!("artifact.{number}")),
        root: place.root.path().to_owned(),
        owner,
        limits,
    };
    budget.check().map(|()| request).map_err(|error| error.to_string())
}

/// The owner of fetched files: the task's user, or else the agent's.
fn owner(user: &str) -> Result<(u32, u32), String> {
    if user.is_empty() {
        return Ok((nix::unistd::geteuid().as_raw(), nix::unistd::getegid().as_raw()));
    }
    let found = User::from_name(user).map_err(|error| error.to_string())?;
    let found = found.ok_or_else(|| format!("unknown user {user:?}"))?;
    Ok((found.uid.as_raw(), found.gid.as_raw()))
}

/// How artifacts are fetched on this node.
#[derive(Debug, Clone)]
pub(crate) struct ArtifactFetcher {
    /// Path of the Drover executable.
    pub(crate) program: PathBuf,
    pub(crate) limits: artifact::Limits,
    pub(crate) isolation: artifact::Isolation,
    /// Further variables of the agent's environment that the process gets.
    pub(crate) variables: Vec<String>,
}

async fn run(preparation: &Preparation, request: Request) -> Result<(), String> {
    let fetching = &preparation.context.artifacts;
    let failed = |error: std::io::Error| format!("cannot fetch it: {error}");
    let mut command = Command::new(&fetching.program);
    command.args(["supervisor", "fetch"]).env_clear().current_dir(Path::new("/")).kill_on_drop(true);
    let named = fetching.variables.iter().map(String::as_str);
    for name in INHERITED.iter().copied().chain(named) {
        command.envs(std::env::var_os(name).map(|value| (name, value)));
    }
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().map_err(failed)?;
    if let Some(pid) = child.id() {
        // A job chooses what this process unpacks, so it must not share the agent's protection from the OOM killer. It
        // starts nothing before it has its order. An agent whose own score is above 0 may lack the permission.
        #[expect(clippy::disallowed_methods, reason = "the path is in /proc")]
        let _ = std::fs::write(format!("/proc/{pid}/oom_score_adj"), "0");
    }
    let order = Order { request, isolation: fetching.isolation.clone() };
    let text = serde_json::to_vec(&order).map_err(|error| error.to_string())?;
    if let Some(mut input) = child.stdin.take() {
        input.write_all(&text).await.map_err(failed)?;
    }
    let output = child.wait_with_output().await.map_err(failed)?;
    match output.status.success() {
        true => Ok(()),
        false if output.stdout.is_empty() => Err(format!("its process ended with {}", output.status)),
        false => Err(String::from_utf8_lossy(&output.stdout).into_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_shows_no_credential_of_the_source_or_the_options() {
        let getter_source = "git::http://ghp_SECRET@host/a.git?ref=v1&sshkey=KEY_SECRET".into();
        let mut artifact = Artifact { getter_source, ..Artifact::default() };
        artifact.getter_options.0.extend([("aws_access_key_secret".to_owned(), "AWS/SECRET".to_owned())]);
        let text = failure_without_secrets(&artifact, "v1 of ghp_SECRET@host needs AWS%2FSECRET");
        assert!(!text.contains("SECRET") && text.contains("host/a.git?ref=v1&"), "{text}");
        assert!(text.ends_with("v1 of <redacted>@host needs <redacted>"), "{text}");
    }
}
