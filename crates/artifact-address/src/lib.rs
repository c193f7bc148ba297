//! Parses an artifact's address in Nomad's syntax: `kind::address//folder?option=value`, or a short form.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use url::Url;

/// The end of the host names of Google Cloud Storage.
pub const GCS_DOMAIN: &str = ".googleapis.com";
/// Hosts whose repositories may be named without a scheme.
const FORGES: &[&str] = &["github.com/", "gitlab.com/", "bitbucket.org/"];

/// How the source is fetched.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    Http,
    Git,
    S3,
    Gcs,
    File,
}

#[derive(Debug)]
pub struct Address {
    pub kind: Kind,
    /// With all options.
    pub url: Url,
    /// The subdirectory to fetch; empty for everything.
    pub folder: String,
}

/// It does not repeat the address, which may hold a key.
#[derive(Debug, thiserror::Error)]
pub enum AddressError {
    #[error(transparent)]
    Url(#[from] url::ParseError),
    #[error("sources of the kind {0:?} are not supported")]
    Kind(String),
}

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Address, AddressError> {
        let (forced, rest) = match text.trim().split_once("::") {
            Some((kind, rest)) if kind.chars().all(|c| c.is_ascii_alphanumeric()) => (Some(kind), rest),
            _ => (None, text.trim()),
        };
        let (address, implied) = complete(rest);
        let (address, folder) = split_folder(&address);
        let url = Url::parse(&address)?;
        let kind = match forced.or(implied).unwrap_or(url.scheme()) {
            "http" | "https" => Kind::Http,
            "git" | "ssh" => Kind::Git,
            "s3" => Kind::S3,
            "gcs" => Kind::Gcs,
            "file" => Kind::File,
            other => return Err(AddressError::Kind(other.to_owned())),
        };
        Ok(Address { kind, url, folder })
    }
}

/// Expands a short form to a full URL and returns the kind that the form implies.
fn complete(text: &str) -> (String, Option<&'static str>) {
    if let Some(forge) = FORGES.iter().find(|forge| text.starts_with(**forge)) {
        let (path, query) = text.split_once('?').map_or((text, ""), |(path, query)| (path, query));
        let mut parts = path[forge.len()..].splitn(3, '/');
        let (user, name) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        let folder =
            parts.next().map(|rest| format!("//{}", rest.trim_start_matches('/'))).unwrap_or_default();
        let name = name.trim_end_matches(".git");
        let query = if query.is_empty() { String::new() } else { format!("?{query}") };
        return (format!("https://{forge}{user}/{name}.git{folder}{query}"), Some("git"));
    }
    // `git@host:user/repository.git`
    if !text.contains("://")
        && let Some((user, rest)) = text.split_once('@')
        && let Some((host, path)) = rest.split_once(':')
        && !user.contains('/')
    {
        return (format!("ssh://{user}@{host}/{path}"), Some("git"));
    }
    if text.split_once('/').is_some_and(|(host, _)| host.ends_with(".amazonaws.com")) {
        return (format!("https://{text}"), Some("s3"));
    }
    if text.split_once('/').is_some_and(|(host, _)| host.ends_with(GCS_DOMAIN)) {
        return (format!("https://{text}"), Some("gcs"));
    }
    if text.starts_with('/') { (format!("file://{text}"), None) } else { (text.to_owned(), None) }
}

/// Takes `//folder` out of an address.
fn split_folder(address: &str) -> (String, String) {
    let (path, query) = match address.split_once('?') {
        Some((path, query)) => (path, format!("?{query}")),
        None => (address, String::new()),
    };
    let begin = path.find("://").map_or(0, |at| at + 3);
    // `file:///a` has an empty host.
    let begin = begin + usize::from(path[begin..].starts_with('/'));
    match path[begin..].find("//") {
        Some(at) => {
            let folder = path[begin + at + 2..].trim_matches('/').to_owned();
            (format!("{}{query}", &path[..begin + at]), folder)
        }
        None => (address.to_owned(), String::new()),
    }
}
