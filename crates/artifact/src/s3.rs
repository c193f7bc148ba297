//! Sources in S3, and the keys that sign for them.

mod location;

use std::path::Path;

use cloud::aws::{Bucket, Keys, Metadata};
use cloud::{CloudError, Page};
use location::ObjectLocation;
use url::Url;

use crate::bucket::{self, Store};
use crate::download::Fetched;
use crate::request::Request;
use crate::source::Source;
use crate::{FetchError, http};

const FORBIDDEN: u16 = 403;

struct S3 {
    bucket: Bucket,
    request: Request,
}

/// `metadata` is the machine's metadata service, if the operator has named one. Without any keys, the object has to be
/// public.
pub(crate) fn download(
    request: &Request,
    source: &Source,
    metadata: Option<&str>,
) -> Result<Fetched, FetchError> {
    if !source.option("aws_profile").is_empty() {
        return Err(FetchError::new(
            "aws_profile is not supported: give the keys as options, or pass on the agent's with \
             client.artifact.set_environment_variables",
        ));
    }
    let ObjectLocation { endpoint, bucket, in_host, region, key } = ObjectLocation::of(source)?;
    let of_job = Keys {
        id: source.option("aws_access_key_id").to_owned(),
        secret: source.option("aws_access_key_secret").to_owned(),
        session_token: source.option("aws_access_token").to_owned(),
    };
    let keys = of_job.or_found(metadata.map(|address| Metadata(address.to_owned())).as_ref())?;
    let is_signed = keys.is_some();
    let mut request = request.clone();
    request.limits.http_ms = request.limits.s3_ms.unwrap_or(request.limits.http_ms);
    // S3 refuses a request that proves its sender in two ways.
    request.headers.retain(|name, _| !is_signed || !name.eq_ignore_ascii_case("authorization"));
    let store = S3 { bucket: Bucket::new(endpoint.as_ref(), &bucket, in_host, &region, keys)?, request };
    match bucket::download(&store.request, &store, &key, source.option("version")) {
        Err(error @ FetchError::Status(FORBIDDEN)) if !is_signed => Err(FetchError::new(format!(
            "{error} (the request had no keys; client.artifact.instance_metadata_url allows those of the machine's role)"
        ))),
        saved => saved,
    }
}

impl Store for S3 {
    fn object_url(&self, key: &str, version: &str) -> Url {
        self.bucket.object_url(key, version)
    }

    fn list_url(&self, prefix: &str, next: &str) -> Url {
        self.bucket.list_url(prefix, next)
    }

    fn page(&self, answer: &str) -> Result<Page, CloudError> {
        Bucket::page(answer)
    }

    fn save(&self, url: Url, path: &Path, most: u64) -> Result<(), FetchError> {
        http::save_signed(&self.request, &self.bucket.reading_headers(&url), url, path, most)
    }
}
