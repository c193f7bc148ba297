//! A bucket of S3: the addresses of its objects and lists, and the requests that change it.

use std::fs::File;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use percent_encoding::percent_decode_str;
use url::Url;

use super::Keys;
use super::signature::{Signed, sha256};
use crate::http::{Call, below, escaped};
use crate::{CloudError, Page, pages, xml};

const TIMEOUT: Duration = Duration::from_secs(60);
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(3600);

/// A bucket with the keys for it. Its name is in the path of each request, because every store takes that form.
pub struct Bucket {
    url: Url,
    region: String,
    keys: Option<Keys>,
}

impl Bucket {
    /// Without an `endpoint` the bucket is at AWS, and without `keys` no request is signed.
    pub fn new(
        endpoint: Option<&Url>,
        name: &str,
        region: &str,
        keys: Option<Keys>,
    ) -> Result<Self, CloudError> {
        let url = below(&super::address(endpoint, "s3", region)?, &escaped(name), &[]);
        Ok(Bucket { url, region: region.to_owned(), keys })
    }

    /// An empty `version` means the newest.
    pub fn object_url(&self, key: &str, version: &str) -> Url {
        below(&self.url, &escaped(key).replace("%2F", "/"), &[("versionId", version)])
    }

    /// The address of a [page](Bucket::page) of the keys that begin with `prefix`.
    pub fn list_url(&self, prefix: &str, next: &str) -> Url {
        let query =
            [("continuation-token", next), ("encoding-type", "url"), ("list-type", "2"), ("prefix", prefix)];
        below(&self.url, "", &query)
    }

    /// The headers that sign a `GET` of one of those addresses.
    pub fn reading_headers(&self, url: &Url) -> Vec<(&'static str, String)> {
        self.headers("GET", url, &sha256(""))
    }

    /// Reads a page of a list.
    pub fn page(answer: &str) -> Result<Page, CloudError> {
        let (mut page, mut is_escaped, mut goes_on) = (Page::default(), false, None);
        let root = xml::read(answer, &mut |path, text| match path {
            ["Contents", "Key"] => page.items.push(text),
            ["NextContinuationToken"] => page.next = text,
            ["EncodingType"] => is_escaped = text == "url",
            ["IsTruncated"] => goes_on = Some(text == "true"),
            _ => {}
        });
        if root != Some("ListBucketResult") || goes_on == Some(true) && page.next.is_empty() {
            return Err(CloudError::Unreadable("a bucket's list"));
        }
        // Some stores give a token with the last page, and it leads to the first.
        if goes_on == Some(false) {
            page.next.clear();
        }
        for key in page.items.iter_mut().filter(|_| is_escaped) {
            *key = percent_decode_str(&key.replace('+', " ")).decode_utf8_lossy().into_owned();
        }
        Ok(page)
    }

    /// All keys that begin with `prefix`.
    pub fn list(&self, prefix: &str) -> Result<Vec<String>, CloudError> {
        let (deadline, empty) = (Instant::now() + TIMEOUT, sha256(""));
        pages::all(&|next| {
            Bucket::page(&self.call("GET", self.list_url(prefix, next), &empty, deadline).send(())?)
        })
    }

    /// Stores a file, which must be at its beginning. The object appears only if all of it has arrived unchanged.
    pub fn put(&self, key: &str, file: &File, file_sha256: &[u8]) -> Result<(), CloudError> {
        let deadline = Instant::now() + UPLOAD_TIMEOUT;
        self.call("PUT", self.object_url(key, ""), file_sha256, deadline).send(file).map(drop)
    }

    pub fn delete(&self, key: &str) -> Result<(), CloudError> {
        self.call("DELETE", self.object_url(key, ""), &sha256(""), Instant::now() + TIMEOUT)
            .send(())
            .map(drop)
    }

    fn call(&self, method: &'static str, url: Url, body_sha256: &[u8], deadline: Instant) -> Call {
        let mut call = Call::new(method, url, deadline);
        call.headers = self.headers(method, &call.url, body_sha256);
        call
    }

    fn headers(&self, method: &str, url: &Url, body_sha256: &[u8]) -> Vec<(&'static str, String)> {
        let signed = Signed { service: "s3", region: &self.region, method, url, body_sha256 };
        self.keys.as_ref().map(|keys| signed.headers(keys, Timestamp::now())).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_is_unescaped_and_says_whether_more_follow() {
        let page = |inner: &str| Bucket::page(&format!("<ListBucketResult>{inner}</ListBucketResult>"));
        let keys = "<Contents><Key>a+%2B</Key></Contents><NextContinuationToken>n</NextContinuationToken>";
        assert_eq!(page(keys).unwrap(), Page { items: vec!["a+%2B".into()], next: "n".into() });
        let last = page(&format!("{keys}<EncodingType>url</EncodingType><IsTruncated>false</IsTruncated>"));
        assert_eq!(last.unwrap(), Page { items: vec!["a +".into()], next: String::new() });
        assert!(page("<IsTruncated>true</IsTruncated>").is_err() && Bucket::page("<html/>").is_err());
    }
}
