//! Sources in Google Cloud Storage: `gcs::https://www.googleapis.com/storage/v1/BUCKET/NAME#GENERATION`.
//!
//! No request goes to the host that a source names, so a job cannot lead the node's token anywhere else.

use std::path::Path;
use std::time::{Duration, Instant};

use cloud::google::{Bucket, Scope};
use cloud::{CloudError, Page};
use percent_encoding::percent_decode_str;
use url::Url;

use crate::bucket::{self, Store};
use crate::download::Fetched;
use crate::request::{Order, Request};
use crate::source::Source;
use crate::{FetchError, http};

/// The variable in which the downloader gets its token, from the agent's environment or from the fetch process.
pub(crate) const TOKEN_VARIABLE: &str = "GOOGLE_OAUTH_ACCESS_TOKEN";
/// A socket's timer is coarse, and must not end a request before the whole download is late.
const SLACK_MS: u64 = 50;

struct Gcs {
    bucket: Bucket,
    request: Request,
    began: Instant,
    allowed: Duration,
}

/// A token of the node's, unless the job or the environment has one. The fetch process calls this, so that the
/// downloader never holds an account's key.
pub(crate) fn new_token(order: &Order) -> Result<Option<String>, FetchError> {
    if is_authorized(&order.request) || token_of_environment().is_some() {
        return Ok(None);
    }
    Ok(cloud::google::token(None, order.isolation.metadata(), Scope::ReadObjects)?)
}

pub(crate) fn download(request: &Request, source: &Source) -> Result<Fetched, FetchError> {
    let (bucket, name) = location(&source.url).ok_or_else(|| {
        FetchError::new(
            "a source in Cloud Storage has the form gcs::https://www.googleapis.com/storage/v1/BUCKET/NAME",
        )
    })?;
    let mut request = request.clone();
    if let Some(token) = token_of_environment().filter(|_| !is_authorized(&request)) {
        // With a `Host` header or without the check of certificates, a job could have the token sent to another server.
        request.headers = [("Authorization".to_owned(), format!("Bearer {token}"))].into();
        request.insecure = false;
    }
    let allowed = Duration::from_millis(request.limits.gcs_ms.unwrap_or(request.limits.http_ms));
    let store = Gcs { bucket: Bucket::new(&bucket)?, request, began: Instant::now(), allowed };
    match bucket::download(&store.request, &store, &name, source.url.fragment().unwrap_or_default()) {
        Err(error @ FetchError::Status(401 | 403)) if !is_authorized(&store.request) => {
            Err(FetchError::new(format!(
                "{error} (the request had no token; client.artifact.instance_metadata_url allows that of the machine's account)"
            )))
        }
        saved => saved,
    }
}

fn is_authorized(request: &Request) -> bool {
    request.headers.keys().any(|name| name.eq_ignore_ascii_case("authorization"))
}

fn token_of_environment() -> Option<String> {
    std::env::var(TOKEN_VARIABLE).ok().filter(|token| !token.is_empty())
}

/// The bucket and the object's name.
fn location(url: &Url) -> Option<(String, String)> {
    let path = percent_decode_str(url.path()).decode_utf8_lossy();
    let (_version, rest) = path.strip_prefix("/storage/")?.split_once('/')?;
    let (bucket, name) = rest.split_once('/')?;
    let is_right = url.host_str()?.ends_with(artifact_address::GCS_DOMAIN)
        && bucket.starts_with(|c: char| c.is_ascii_alphanumeric());
    is_right.then(|| (bucket.to_owned(), name.to_owned()))
}

impl Store for Gcs {
    fn object_url(&self, key: &str, version: &str) -> Url {
        self.bucket.object_url(key, version)
    }

    fn list_url(&self, prefix: &str, next: &str) -> Url {
        self.bucket.list_url(prefix, next)
    }

    fn page(&self, answer: &str) -> Result<Page, CloudError> {
        Bucket::page(answer)
    }

    /// All objects of a source share one time limit.
    fn save(&self, url: Url, path: &Path, most: u64) -> Result<(), FetchError> {
        let left = || self.allowed.checked_sub(self.began.elapsed());
        let late = || {
            FetchError::new(format!(
                "the download takes more than {:?} (client.artifact.gcs_timeout)",
                self.allowed
            ))
        };
        let mut request = self.request.clone();
        let left_ms = u64::try_from(left().ok_or_else(late)?.as_millis()).unwrap_or(u64::MAX);
        request.limits.http_ms = left_ms.saturating_add(SLACK_MS);
        http::save(&request, url, path, most).map_err(|error| if left().is_some() { error } else { late() })
    }
}
