//! Objects of a bucket: one, or all beneath a prefix.

mod location;
mod role;

use std::fs;
use std::path::Path;
use std::time::Duration;

use location::ObjectLocation;
use rusty_s3::actions::{ListObjectsV2, S3Action};

use crate::download::Fetched;
use crate::request::{FILES_KEY, Mode, Request};
use crate::source::Source;
use crate::{FetchError, http, staging};

/// Lifetime of a presigned URL.
const SIGNED_FOR: Duration = Duration::from_secs(3600);
/// Longest page of a list, bytes. A page has at most 1,000 keys of 1,024 bytes.
const PAGE_MAX: u64 = 16 << 20;
const NOT_FOUND: u16 = 404;
const FORBIDDEN: u16 = 403;

/// `role_address` is the machine's metadata service, or empty if the operator has named none.
pub(crate) fn download(
    request: &Request,
    source: &Source,
    role_address: &str,
) -> Result<Fetched, FetchError> {
    if !source.option("aws_profile").is_empty() {
        return Err(FetchError::new(
            "aws_profile is not supported: give the keys as options, or pass on the agent's with \
             client.artifact.set_environment_variables",
        ));
    }
    let mut location = ObjectLocation::of(source)?;
    if location.credentials.is_none() && !role_address.is_empty() {
        location.credentials = role::credentials(role_address)?;
    }
    let mut request = request.clone();
    request.limits.http_ms = request.limits.s3_ms.unwrap_or(request.limits.http_ms);
    // S3 refuses a request that proves its sender in two ways.
    request
        .headers
        .retain(|name, _| location.credentials.is_none() || !name.eq_ignore_ascii_case("authorization"));
    match save_any(&request, source, &location) {
        Err(error @ FetchError::Status(FORBIDDEN)) if location.credentials.is_none() => {
            Err(FetchError::new(format!(
                "{error} (the request had no keys; client.artifact.instance_metadata_url allows those of the machine's role)"
            )))
        }
        saved => saved,
    }
}

/// A key without a final slash is tried as an object first, because a caller may lack the right to list.
fn save_any(request: &Request, source: &Source, location: &ObjectLocation) -> Result<Fetched, FetchError> {
    let (key, version) = (&location.key, source.option("version"));
    let (file, tree) = (request.scratch.join("file"), request.scratch.join("tree"));
    if key.is_empty() || key.ends_with('/') {
        return save_all(request, location, key, &tree).map(|_| Fetched::Tree(tree));
    }
    match save(request, location, key, version, &file) {
        Err(missing @ FetchError::Status(NOT_FOUND)) if request.mode != Mode::File && version.is_empty() => {
            match save_all(request, location, &format!("{key}/"), &tree)? {
                0 => Err(missing),
                _ => Ok(Fetched::Tree(tree)),
            }
        }
        saved => saved.map(|()| Fetched::File(file)),
    }
}

/// An empty `version` means the newest.
fn save(
    request: &Request,
    location: &ObjectLocation,
    key: &str,
    version: &str,
    path: &Path,
) -> Result<(), FetchError> {
    let mut get = location.bucket.get_object(location.credentials.as_ref(), key);
    if !version.is_empty() {
        get.query_mut().insert("versionId", version);
    }
    http::save(request, get.sign(SIGNED_FOR), path, request.limits.download_bytes)
}

/// Saves the objects beneath a prefix in the new directory `tree`, and returns their number.
fn save_all(
    request: &Request,
    location: &ObjectLocation,
    prefix: &str,
    tree: &Path,
) -> Result<u64, FetchError> {
    fs::create_dir(tree)?;
    let most = request.limits.unpacked_files;
    let (mut next, mut files) = (None::<String>, 0);
    let mut bytes = 0;
    for _ in 0..=most {
        let mut list = ListObjectsV2::new(&location.bucket, location.credentials.as_ref());
        list.with_prefix(prefix);
        if let Some(next) = next {
            list.with_continuation_token(next);
        }
        let path = request.scratch.join("list");
        http::save(request, list.sign(SIGNED_FOR), &path, PAGE_MAX)?;
        let page = ListObjectsV2::parse_response(fs::read_to_string(&path)?.as_str());
        let page =
            page.map_err(|error| FetchError::new(format!("the bucket's list cannot be read: {error}")))?;
        for object in page.contents {
            let name = object.key.strip_prefix(prefix).unwrap_or(&object.key);
            if name.is_empty() || name.ends_with('/') {
                continue;
            }
            files += 1;
            if files > most {
                return Err(FetchError::new(format!("there are more than {most} objects ({FILES_KEY})")));
            }
            let target = staging::entry(tree, Path::new(name))?;
            staging::make_parents(&target)?;
            save(request, location, &object.key, "", &target)?;
            bytes += fs::metadata(&target)?.len();
            if bytes > request.limits.download_bytes {
                let most = request.limits.download_bytes;
                return Err(FetchError::new(format!(
                    "the objects have more than {most} bytes (client.artifact.http_max_size)"
                )));
            }
        }
        next = page.next_continuation_token;
        if next.is_none() {
            return Ok(files);
        }
    }
    Err(FetchError::new(format!("the bucket's list has more than {most} pages")))
}
