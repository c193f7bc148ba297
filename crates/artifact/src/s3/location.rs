//! Reads the bucket, the key, the region and the credentials from an S3 source.

use percent_encoding::percent_decode_str;
use rusty_s3::{Bucket, Credentials, UrlStyle};
use url::Url;

use crate::FetchError;
use crate::source::Source;

const REGION_DEFAULT: &str = "us-east-1";

/// A bucket and the key in it.
pub(super) struct ObjectLocation {
    pub(super) bucket: Bucket,
    pub(super) key: String,
    pub(super) credentials: Option<Credentials>,
}

impl ObjectLocation {
    pub(super) fn of(source: &Source) -> Result<Self, FetchError> {
        let wrong = |why: &str| FetchError::new(format!("the bucket's address {} {why}", source.url));
        let host = source.url.host_str().ok_or_else(|| wrong("has no host"))?;
        let path = source.url.path().trim_start_matches('/');
        // `bucket.s3.region.amazonaws.com/key`, or the bucket is the first part of the path.
        let labels: Vec<&str> = host.split('.').collect();
        let inner = labels.iter().position(|label| *label == "s3" || label.starts_with("s3-"));
        let amazon = host.ends_with(".amazonaws.com");
        let (name, key) = match inner.filter(|at| amazon && *at > 0) {
            Some(at) => (labels[..at].join("."), path),
            None => {
                let (name, key) = path.split_once('/').ok_or_else(|| wrong("names no object"))?;
                (name.to_owned(), key)
            }
        };
        let region = match source.option("region") {
            "" => region_of(&labels).filter(|_| amazon).unwrap_or(REGION_DEFAULT).to_owned(),
            region => region.to_owned(),
        };
        let mut endpoint = source.url.clone();
        endpoint.set_path("");
        endpoint.set_query(None);
        if amazon {
            let address = format!("https://s3.{region}.amazonaws.com");
            endpoint = Url::parse(&address).map_err(|error| wrong(&error.to_string()))?;
        }
        let bucket = Bucket::new(endpoint, UrlStyle::Path, name, region);
        let bucket = bucket.map_err(|error| wrong(&format!("cannot be used: {error}")))?;
        Ok(ObjectLocation {
            bucket,
            key: percent_decode_str(key).decode_utf8_lossy().into_owned(),
            credentials: credentials(source),
        })
    }
}

/// `s3-eu-west-1.amazonaws.com`, `s3.eu-west-1.amazonaws.com`
fn region_of<'a>(labels: &[&'a str]) -> Option<&'a str> {
    let at = labels.iter().position(|label| *label == "s3" || label.starts_with("s3-"))?;
    match labels[at].strip_prefix("s3-") {
        Some(region) => Some(region),
        None => labels.get(at + 1).copied().filter(|label| *label != "amazonaws"),
    }
}

/// The job's own keys, or those of the agent's environment; without any the object has to be public.
fn credentials(source: &Source) -> Option<Credentials> {
    let of = |option: &str, variable: &str| match source.option(option) {
        "" => std::env::var(variable).unwrap_or_default(),
        value => value.to_owned(),
    };
    let key = of("aws_access_key_id", "AWS_ACCESS_KEY_ID");
    let secret = of("aws_access_key_secret", "AWS_SECRET_ACCESS_KEY");
    let token = of("aws_access_token", "AWS_SESSION_TOKEN");
    match (key.is_empty(), token.is_empty()) {
        (true, _) => None,
        (false, true) => Some(Credentials::new(key, secret)),
        (false, false) => Some(Credentials::new_with_token(key, secret, token)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_amazons_hosts_name_a_region() {
        let read = |text: &str| {
            let found = ObjectLocation::of(
                &crate::source::read(text, &Default::default(), crate::Mode::Any).unwrap(),
            )
            .unwrap();
            format!("{} {} {}", found.bucket.region(), found.bucket.name(), found.key)
        };
        assert_eq!(read("b.s3-eu-west-1.amazonaws.com/a b"), "eu-west-1 b a b");
        assert_eq!(read("s3::https://s3.corp.test/b/k"), "us-east-1 b k");
        assert_eq!(read("s3::https://s3.corp.test/b/k?region=north"), "north b k");
    }
}
