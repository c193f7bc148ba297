//! Downloads over HTTP, with limits on size and time.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

use transport::outbound::{self, Outbound, Response};
use url::Url;

use crate::FetchError;
use crate::download::Fetched;
use crate::request::Request;
use crate::source::Source;

pub(crate) fn download(request: &Request, source: &Source) -> Result<Fetched, FetchError> {
    let path = request.scratch.join("file");
    save(request, source.url.clone(), &path, request.limits.download_bytes)?;
    Ok(Fetched::File(path))
}

/// Downloads a URL to `path`, and fails past `most` bytes.
pub(crate) fn save(request: &Request, url: Url, path: &Path, most: u64) -> Result<(), FetchError> {
    save_signed(request, &[], url, path, most)
}

/// Like [`save`], with headers that are valid for this URL alone, and so follow no redirect.
pub(crate) fn save_signed(
    request: &Request,
    signature: &[(&str, String)],
    url: Url,
    path: &Path,
    most: u64,
) -> Result<(), FetchError> {
    // Many servers call the compression of a `.tar.gz` its encoding. Its checksum and its unpacking need it as it is.
    let ends = |text: &str| ["gz", "gzip"].iter().any(|end| text.ends_with(end));
    let source = crate::source::read(&request.source, &request.options, request.mode)?;
    let is_archive = ends(url.path()) || ends(source.option("archive")) && url.path() == source.url.path();
    let response = get(request, signature, url)?;
    let encoding =
        response.headers().get("content-encoding").map(|name| name.as_bytes().to_ascii_lowercase());
    let mut reader: Box<dyn Read> = Box::new(response.into_reader());
    if matches!(encoding.as_deref(), Some(b"gzip" | b"x-gzip")) && !is_archive {
        reader = Box::new(flate2::read::MultiGzDecoder::new(reader));
    }
    let written = io::copy(&mut reader.take(most.saturating_add(1)), &mut File::create(path)?)?;
    if written > most {
        return Err(FetchError::new(format!("the download is longer than {most} bytes")));
    }
    Ok(())
}

fn get(request: &Request, signature: &[(&str, String)], url: Url) -> Result<Response, FetchError> {
    let mut get = outbound::Request::get(url);
    for (name, value) in &request.headers {
        get = get.header(name, value);
    }
    for (name, value) in signature {
        get = get.first_header(name, value);
    }
    let client = Outbound::within(Duration::from_millis(request.limits.http_ms));
    let client = client.skipping_verification(request.insecure).following_redirects();
    let response = client.send(get).map_err(|error| FetchError::new(error.to_string()))?;
    if response.status().is_success() {
        Ok(response)
    } else {
        Err(FetchError::Status(response.status().as_u16()))
    }
}
