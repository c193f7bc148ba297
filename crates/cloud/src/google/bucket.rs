//! A bucket of Cloud Storage: the addresses of its objects and lists.

use url::Url;

use crate::http::{below, escaped};
use crate::{CloudError, Page, endpoint, variable};

const ADDRESS: &str = "https://storage.googleapis.com";

/// A bucket of Cloud Storage.
pub struct Bucket {
    url: Url,
}

impl Bucket {
    /// The bucket is at Google, or where `STORAGE_EMULATOR_HOST` says, as with Google's own tools.
    pub fn new(name: &str) -> Result<Bucket, CloudError> {
        let address = match variable("STORAGE_EMULATOR_HOST") {
            Some(host) if host.contains("://") => host,
            Some(host) => format!("http://{host}"),
            None => ADDRESS.to_owned(),
        };
        let base =
            endpoint(&address).map_err(|why| CloudError::Setting(format!("STORAGE_EMULATOR_HOST {why}")))?;
        Ok(Bucket { url: below(&base, &format!("storage/v1/b/{}", escaped(name)), &[]) })
    }

    /// An empty `generation` means the newest.
    pub fn object_url(&self, name: &str, generation: &str) -> Url {
        below(&self.url, &format!("o/{}", escaped(name)), &[("alt", "media"), ("generation", generation)])
    }

    /// The address of a [page](Bucket::page) of the names that begin with `prefix`.
    pub fn list_url(&self, prefix: &str, next: &str) -> Url {
        below(
            &self.url,
            "o",
            &[("fields", "items(name),nextPageToken"), ("prefix", prefix), ("pageToken", next)],
        )
    }

    /// Reads a page of a list.
    pub fn page(answer: &str) -> Result<Page, CloudError> {
        super::page(answer, &|object| object["name"].as_str())
    }
}
