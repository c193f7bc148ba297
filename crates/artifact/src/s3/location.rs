//! Reads the bucket, the key and the region from an S3 source.

use cloud::aws::{REGION_DEFAULT, region_of_store};
use percent_encoding::percent_decode_str;
use url::Url;

use crate::FetchError;
use crate::source::Source;

/// A bucket and the key in it.
pub(super) struct ObjectLocation {
    /// `None` at AWS.
    pub(super) endpoint: Option<Url>,
    pub(super) bucket: String,
    /// Requests name the bucket in their host, and not in their path.
    pub(super) in_host: bool,
    pub(super) region: String,
    pub(super) key: String,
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
        let in_host = match source.option("bucket_in_host") {
            "true" | "1" => true,
            "false" | "0" | "" => false,
            _ => return Err(FetchError::new("the option bucket_in_host must be true or false")),
        };
        let mut endpoint = source.url.clone();
        endpoint.set_path("");
        let (name, key) = match inner.filter(|at| amazon && *at > 0) {
            Some(at) => (labels[..at].join("."), path),
            None if in_host && !amazon => {
                let no_bucket = || wrong("must be s3::https://BUCKET.HOST/KEY with bucket_in_host");
                let (name, store) =
                    source.url.domain().and_then(|host| host.split_once('.')).ok_or_else(no_bucket)?;
                endpoint.set_host(Some(store)).map_err(|_| no_bucket())?;
                (name.to_owned(), path)
            }
            None => {
                let (name, key) = path.split_once('/').ok_or_else(|| wrong("names no object"))?;
                (name.to_owned(), key)
            }
        };
        let region = match source.option("region") {
            "" if amazon => region_of(&labels).unwrap_or(REGION_DEFAULT).to_owned(),
            region => region_of_store(region)?,
        };
        if !amazon && !matches!(endpoint.scheme(), "http" | "https") {
            return Err(wrong("needs the scheme http or https, as in s3::https://HOST/BUCKET/KEY"));
        }
        Ok(ObjectLocation {
            endpoint: (!amazon).then_some(endpoint),
            bucket: name,
            in_host,
            region,
            key: percent_decode_str(key).decode_utf8_lossy().into_owned(),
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
            format!("{} {} {}", found.region, found.bucket, found.key)
        };
        assert_eq!(read("b.s3-eu-west-1.amazonaws.com/a b"), "eu-west-1 b a b");
        assert_eq!(read("s3::https://s3.corp.test/b/k"), format!("{} b k", region_of_store("").unwrap()));
        assert_eq!(read("s3::https://s3.corp.test/b/k?region=north"), "north b k");
        assert_eq!(read("s3::https://b.corp.test/a/k?region=north&bucket_in_host=true"), "north b a/k");
    }
}
