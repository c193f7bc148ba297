//! Downloads over HTTP, with limits on size and time.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;
use url::Url;

use crate::FetchError;
use crate::download::Fetched;
use crate::request::Request;
use crate::source::Source;

const REDIRECTS_MAX: u32 = 10;
/// Headers that a redirect does not take to another host.
const CREDENTIALS: [&str; 2] = ["authorization", "cookie"];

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
    let (head, body) = get(request, signature, url)?.into_parts();
    let encoding = head.headers.get("content-encoding").map(|name| name.as_bytes().to_ascii_lowercase());
    let mut reader: Box<dyn Read> = Box::new(body.into_with_config().limit(u64::MAX).reader());
    if matches!(encoding.as_deref(), Some(b"gzip" | b"x-gzip")) && !is_archive {
        reader = Box::new(flate2::read::MultiGzDecoder::new(reader));
    }
    let written = io::copy(&mut reader.take(most.saturating_add(1)), &mut File::create(path)?)?;
    if written > most {
        return Err(FetchError::new(format!("the download is longer than {most} bytes")));
    }
    Ok(())
}

/// Follows redirects itself, because each address may need another proxy and other credentials.
fn get(
    request: &Request,
    mut signature: &[(&str, String)],
    first: Url,
) -> Result<ureq::http::Response<ureq::Body>, FetchError> {
    let (began, allowed) = (Instant::now(), Duration::from_millis(request.limits.http_ms));
    let mut url = first.clone();
    for _ in 0..=REDIRECTS_MAX {
        let mut asked =
            agent(request, &url, allowed.saturating_sub(began.elapsed()))?.get(without_user(&url).as_str());
        let mut headers = headers(request, &first, &url);
        for (name, value) in std::mem::take(&mut signature) {
            headers.retain(|(other, _)| !other.eq_ignore_ascii_case(name));
            headers.push(((*name).to_owned(), value.clone()));
        }
        for (name, value) in headers {
            asked = asked.header(name, value);
        }
        let answer = asked.call().map_err(|error| FetchError::new(error.to_string()))?;
        let location = answer.headers().get("location").filter(|_| answer.status().is_redirection());
        url = match location.map(|location| url.join(&String::from_utf8_lossy(location.as_bytes()))) {
            Some(next) => {
                next.map_err(|error| FetchError::new(format!("a redirect cannot be read: {error}")))?
            }
            None if answer.status().is_success() => return Ok(answer),
            None => return Err(FetchError::Status(answer.status().as_u16())),
        };
    }
    Err(FetchError::new(format!("there are more than {REDIRECTS_MAX} redirects")))
}

/// The job's headers, and the URL's user. Credentials stay on the first host, and are never sent without the TLS that the
/// first request had.
fn headers(request: &Request, first: &Url, url: &Url) -> Vec<(String, String)> {
    let trusted = url.host() == first.host() && (url.scheme() == first.scheme() || url.scheme() == "https");
    let mut headers: Vec<_> = request.headers.clone().into_iter().collect();
    headers
        .retain(|(name, _)| trusted || !CREDENTIALS.iter().any(|secret| name.eq_ignore_ascii_case(secret)));
    let authorized = headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization"));
    let has_user = |url: &&Url| !url.username().is_empty() || url.password().is_some();
    if let Some(url) = [Some(url), trusted.then_some(first)].into_iter().flatten().find(has_user)
        && !authorized
    {
        let pair = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        let pair: Vec<u8> = percent_decode_str(&pair).collect();
        headers.push(("Authorization".to_owned(), format!("Basic {}", STANDARD.encode(pair))));
    }
    headers
}

/// The library would send the user and the password undecoded.
fn without_user(url: &Url) -> Url {
    let mut url = url.clone();
    // Both fail only for a URL that cannot have a user.
    let _ = (url.set_username(""), url.set_password(None));
    url
}

fn agent(request: &Request, url: &Url, timeout: Duration) -> Result<ureq::Agent, FetchError> {
    Ok(cloud::client_settings(url, request.insecure)?.timeout_global(Some(timeout)).build().into())
}
