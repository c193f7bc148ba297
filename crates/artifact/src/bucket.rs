//! Objects of a bucket in S3 or Cloud Storage: one, or all beneath a prefix.

use std::fs;
use std::path::Path;

use cloud::{CloudError, Page};
use url::Url;

use crate::download::Fetched;
use crate::error::Refusal;
use crate::request::{FILES_KEY, Mode, Request};
use crate::{FetchError, staging};

/// Longest page of a list, bytes. A page has at most 1,000 keys of 1,024 bytes.
const PAGE_MAX: u64 = 16 << 20;
const NOT_FOUND: u16 = 404;

/// What differs between the clouds.
pub(crate) trait Store {
    /// An empty `version` means the newest.
    fn object_url(&self, key: &str, version: &str) -> Url;
    /// `next` is empty for the first page.
    fn list_url(&self, prefix: &str, next: &str) -> Url;
    fn page(&self, answer: &str) -> Result<Page, CloudError>;
    /// Downloads one of those addresses, and fails past `most` bytes.
    fn save(&self, url: Url, path: &Path, most: u64) -> Result<(), FetchError>;
}

/// A key without a final slash is tried as an object first, because a caller may lack the right to list.
pub(crate) fn download(
    request: &Request,
    store: &dyn Store,
    key: &str,
    version: &str,
) -> Result<Fetched, FetchError> {
    let (file, tree) = (request.scratch.join("file"), request.scratch.join("tree"));
    if key.is_empty() || key.ends_with('/') {
        return save_all(request, store, key, &tree).map(|_| Fetched::Tree(tree));
    }
    match store.save(store.object_url(key, version), &file, request.limits.download_bytes) {
        Err(missing @ FetchError::Status(NOT_FOUND)) if request.mode != Mode::File && version.is_empty() => {
            match save_all(request, store, &format!("{key}/"), &tree)? {
                0 => Err(missing),
                _ => Ok(Fetched::Tree(tree)),
            }
        }
        // SeaweedFS answers for a folder as for an empty object, and some tools mark a folder with such an object.
        Ok(()) if version.is_empty() && is_empty_file(&file) && is_folder(request, store, key)? => {
            if request.mode == Mode::File {
                return Err(FetchError::new(format!("{key:?} is a folder, and the mode is \"file\"")));
            }
            save_all(request, store, &format!("{key}/"), &tree).map(|_| Fetched::Tree(tree))
        }
        saved => saved.map(|()| Fetched::File(file)),
    }
}

fn is_empty_file(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|found| found.is_file() && found.len() == 0)
}

/// Without a list, only the job can say that it means an empty file. A name such as `app.env` says so too.
fn is_folder(request: &Request, store: &dyn Store, key: &str) -> Result<bool, FetchError> {
    match list(request, store, &format!("{key}/"), "") {
        Err(FetchError::Status(400..=405 | 501)) => match request.mode {
            Mode::File => Ok(false),
            Mode::Any if key.rsplit('/').next().is_some_and(has_extension) => Ok(false),
            Mode::Any | Mode::Dir => Err(Refusal::MayBeFolder(key.to_owned()).into()),
        },
        answer => Ok(store.page(&answer?).is_ok_and(|page| page != Page::default())),
    }
}

/// A version, as in `site-1.2`, is none.
fn has_extension(name: &str) -> bool {
    name.rsplit_once('.').is_some_and(|(_, ending)| ending.starts_with(char::is_alphabetic))
}

/// The text of one page of a list.
fn list(request: &Request, store: &dyn Store, prefix: &str, next: &str) -> Result<String, FetchError> {
    let path = request.scratch.join("list");
    store.save(store.list_url(prefix, next), &path, PAGE_MAX)?;
    Ok(fs::read_to_string(&path)?)
}

/// Saves the objects beneath a prefix in the new directory `tree`, and returns their number.
fn save_all(request: &Request, store: &dyn Store, prefix: &str, tree: &Path) -> Result<u64, FetchError> {
    fs::create_dir(tree)?;
    let most = request.limits.unpacked_files;
    let (mut next, mut files, mut bytes) = (String::new(), 0, 0);
    for _ in 0..=most {
        let page = store.page(&list(request, store, prefix, &next)?)?;
        for key in page.items {
            let name = key.strip_prefix(prefix).unwrap_or(&key);
            if name.is_empty() || name.ends_with('/') {
                continue;
            }
            files += 1;
            if files > most {
                return Err(FetchError::new(format!("there are more than {most} objects ({FILES_KEY})")));
            }
            let target = staging::entry(tree, Path::new(name))?;
            // An empty object that marks a folder is listed before what the folder holds.
            let mut folders = target.ancestors().skip(1).take_while(|folder| *folder != tree);
            if let Some(mark) = folders.find(|folder| is_empty_file(folder)) {
                fs::remove_file(mark)?;
            }
            staging::make_parents(&target)?;
            store.save(store.object_url(&key, ""), &target, request.limits.download_bytes)?;
            bytes += fs::metadata(&target)?.len();
            if bytes > request.limits.download_bytes {
                let most = request.limits.download_bytes;
                return Err(FetchError::new(format!(
                    "the objects have more than {most} bytes (client.artifact.http_max_size)"
                )));
            }
        }
        next = page.next;
        if next.is_empty() {
            return Ok(files);
        }
    }
    Err(FetchError::new(format!("the bucket's list has more than {most} pages")))
}
