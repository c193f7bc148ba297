//! Finds registry credentials in the job or in the agent's configuration.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::collections::BTreeMap;
use std::process::{Output, Stdio};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use driver_options::docker::Login;
use gotext::text_file::{ReadError, TextFile};
use serde::Deserialize;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::plugin_config::Settings;

/// The key of the default registry in credential files.
const DOCKER_HUB: &str = "https://index.docker.io/v1/";
/// The hosts under which images name the default registry.
const DOCKER_HUB_HOSTS: [&str; 4] =
    ["docker.io", "index.docker.io", "registry-1.docker.io", "registry.hub.docker.com"];
/// The user name with which a helper says that its secret is an identity token.
const TOKEN_USER: &str = "<token>";
const HELPER_TIMEOUT: Duration = Duration::from_secs(30);

/// `config.json` of Docker's own command line.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct ConfigFile {
    auths: BTreeMap<String, Entry>,
    #[serde(rename = "credsStore")]
    store: String,
    #[serde(rename = "credHelpers")]
    helpers: BTreeMap<String, String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Entry {
    auth: String,
    username: String,
    password: String,
    identitytoken: String,
}

/// The output of a credential helper.
#[derive(Debug, Deserialize)]
struct HelperOutput {
    #[serde(rename = "Username")]
    username: String,
    #[serde(rename = "Secret")]
    secret: String,
}

/// The registry that an image's name begins with.
fn registry(image: &str) -> &str {
    match image.split_once('/') {
        Some((first, _)) if first.contains(['.', ':']) || first == "localhost" => key(first),
        _ => DOCKER_HUB,
    }
}

/// One spelling for all names of a registry, which may have a scheme and a path.
fn key(name: &str) -> &str {
    let bare = name.trim_start_matches("https://").trim_start_matches("http://");
    let host = bare.split('/').next().unwrap_or(bare);
    if DOCKER_HUB_HOSTS.contains(&host) { DOCKER_HUB } else { host }
}

/// The credentials for an image's registry, if any.
pub(super) async fn find(
    image: &str,
    own: Option<&Login>,
    settings: &Settings,
) -> Result<Option<Login>, String> {
    if let Some(own) = own {
        return Ok(Some(own.clone()));
    }
    let registry = registry(image);
    if !settings.auth_file.is_empty() {
        let found = from_file(&settings.auth_file, registry).await?;
        if found.is_some() {
            return Ok(found);
        }
    }
    match settings.auth_helper.as_str() {
        "" => Ok(None),
        helper => from_helper(helper, registry).await,
    }
}

async fn from_file(path: &str, registry: &str) -> Result<Option<Login>, String> {
    let read = tokio::fs::read(path).await.map_err(ReadError::Io);
    let text = read.and_then(|bytes| Ok(TextFile::decode(&bytes).into_text()?));
    let text = text.map_err(|error| format!("cannot read the passwords in {path}: {error}"))?;
    let file: ConfigFile = serde_json::from_str(&text)
        .map_err(|error| format!("cannot read the passwords in {path}: {error}"))?;
    if let Some((_, helper)) = file.helpers.iter().find(|(name, _)| key(name) == registry)
        && let Some(login) = from_helper(helper, registry).await?
    {
        return Ok(Some(login));
    }
    for (_, entry) in file.auths.into_iter().filter(|(name, _)| key(name) == registry) {
        let login =
            entry.login().ok_or_else(|| format!("{path}: the password of {registry} is not in base64"))?;
        // With a store, `docker login` leaves an empty entry.
        if login != Login::default() {
            return Ok(Some(login));
        }
    }
    if file.store.is_empty() { Ok(None) } else { from_helper(&file.store, registry).await }
}

impl Entry {
    /// `None` if `auth` cannot be decoded.
    fn login(self) -> Option<Login> {
        let Entry { auth, mut username, mut password, identitytoken } = self;
        if !auth.is_empty() {
            let pair = String::from_utf8(STANDARD.decode(auth.trim()).ok()?).ok()?;
            let parts = pair.split_once(':').unwrap_or((&pair, ""));
            (username, password) = (parts.0.to_owned(), parts.1.to_owned());
        }
        Some(Login { username, password, identity_token: identitytoken, ..Login::default() })
    }
}

/// Runs `docker-credential-<helper>`.
async fn from_helper(helper: &str, registry: &str) -> Result<Option<Login>, String> {
    let program = format!("docker-credential-{helper}");
    let failed = |error: std::io::Error| format!("cannot run {program}: {error}");
    let mut command = Command::new(&program);
    command.arg("get").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let mut child = command.spawn().map_err(failed)?;
    if let Some(mut input) = child.stdin.take() {
        // A helper that ends without reading says why in its output.
        let _ = input.write_all(registry.as_bytes()).await;
    }
    let output = tokio::time::timeout(HELPER_TIMEOUT, child.wait_with_output()).await;
    let output = output.map_err(|_| format!("{program} does not answer"))?.map_err(failed)?;
    answer(&output).map_err(|why| format!("{program} {why}"))
}

/// A helper also exits with an error if it merely has no entry, and then prints a fixed text.
fn answer(output: &Output) -> Result<Option<Login>, String> {
    if !output.status.success() {
        let said = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes)).join(" ");
        let why: String = said.trim().chars().take(500).collect();
        return match said.contains("credentials not found") {
            true => Ok(None),
            false => Err(format!("failed with {}: {why}", output.status)),
        };
    }
    let HelperOutput { username, secret } = serde_json::from_slice(&output.stdout)
        .map_err(|error| format!("returned an invalid response: {error}"))?;
    let login = match username == TOKEN_USER {
        true => Login { identity_token: secret, ..Login::default() },
        false => Login { username, password: secret, ..Login::default() },
    };
    Ok(Some(login).filter(|login| *login != Login::default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn credentials_are_read_from_docker_config() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("config.json");
        std::fs::write(&path, r#"{"auths": {"https://r.example/v2/": {"auth": "dXNlcjpzZWM6cmV0"}}}"#)
            .unwrap();
        let settings = Settings { auth_file: path.display().to_string(), ..Settings::default() };
        let found = find("r.example/a/box:1", None, &settings).await.unwrap().unwrap();
        assert_eq!((found.username.as_str(), found.password.as_str()), ("user", "sec:ret"));
        assert_eq!(find("box:1", None, &settings).await.unwrap(), None);
        std::fs::write(&path, format!("\u{feff}{}", std::fs::read_to_string(&path).unwrap())).unwrap();
        assert_eq!(find("r.example/a/box:1", None, &settings).await.unwrap(), Some(found));
        std::fs::write(&path, "{").unwrap();
        assert!(find("box:1", None, &settings).await.unwrap_err().contains("config.json"));
    }

    #[tokio::test]
    async fn every_name_of_docker_hub_finds_its_entry_before_the_store_is_asked() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("config.json");
        let auths =
            r#"{"https://index.docker.io/v1/": {"auth": "dXNlcjo=", "identitytoken": "t"}, "r.example": {}}"#;
        std::fs::write(&path, format!(r#"{{"credsStore": "absent", "auths": {auths}}}"#)).unwrap();
        let settings = Settings { auth_file: path.display().to_string(), ..Settings::default() };
        for image in ["org/app", "docker.io/org/app", "index.docker.io/org/app:1", "registry-1.docker.io/app"]
        {
            let found = find(image, None, &settings).await.unwrap().unwrap();
            assert_eq!((found.username.as_str(), found.identity_token.as_str()), ("user", "t"), "{image}");
        }
        let error = find("r.example/app", None, &settings).await.unwrap_err();
        assert!(error.starts_with("cannot run docker-credential-absent"), "{error}");
    }

    #[test]
    fn a_helper_that_fails_is_quoted() {
        let of =
            |script: &str| answer(&std::process::Command::new("sh").args(["-c", script]).output().unwrap());
        assert_eq!(of("echo credentials not found in native keychain; exit 1"), Ok(None));
        assert_eq!(
            of("echo it has expired >&2; exit 1").unwrap_err(),
            "failed with exit status: 1: it has expired"
        );
        let token = of(r#"echo '{"Username": "<token>", "Secret": "t"}'"#).unwrap().unwrap();
        assert_eq!(token, Login { identity_token: "t".into(), ..Login::default() });
    }
}
