//! The work of the downloader: download, check and unpack, all within the workspace.

use std::fs;
use std::path::{Path, PathBuf};

use super::{Assignment, Form, Product, subfolder};
use crate::error::Refusal;
use crate::hidden::Hidden;
use crate::request::{Mode, Request};
use crate::source::{self, Kind, Source};
use crate::unpack::{Budget, Packing, decompress, unpack};
use crate::{FetchError, Isolation, checksum, copy, gcs, git, http, s3};

/// The result of a download, in the workspace.
pub(crate) enum Fetched {
    File(PathBuf),
    Tree(PathBuf),
}

pub(super) fn produce(assignment: &Assignment, hidden: &Hidden) -> Result<Product, FetchError> {
    let request = &Request { scratch: assignment.site.seen().to_owned(), ..assignment.order.request.clone() };
    let source = &source::read(&request.source, &request.options, request.mode)?;
    let (path, form) = match download(request, source, &assignment.order.isolation, hidden)? {
        Fetched::Tree(tree) => from_tree(&tree, source)?,
        Fetched::File(file) => {
            checksum::check(&file, source, request, hidden)?;
            from_file(
                file,
                source,
                request.mode,
                &mut Budget::new(request.limits, assignment.memory_bytes()),
            )?
        }
    };
    Ok(Product { path: path.strip_prefix(&request.scratch).unwrap_or(&path).to_owned(), form })
}

fn download(
    request: &Request,
    source: &Source,
    isolation: &Isolation,
    hidden: &Hidden,
) -> Result<Fetched, FetchError> {
    match source.kind {
        Kind::Http if request.mode == Mode::Dir && source.packing()?.is_none() => {
            Err(Refusal::DirectoryOverHttp.into())
        }
        Kind::Http => http::download(request, source),
        Kind::Git => git::clone(request, source),
        Kind::S3 => s3::download(request, source, isolation.metadata()),
        Kind::Gcs => gcs::download(request, source),
        Kind::File => copy::from_machine(request, source, hidden),
    }
}

fn from_tree(tree: &Path, source: &Source) -> Result<(PathBuf, Form), FetchError> {
    let part = subfolder::find(tree, &source.folder)?;
    let form = match fs::symlink_metadata(&part)?.is_dir() {
        true => Form::Tree,
        false => Form::Named(part.file_name().unwrap_or_default().to_string_lossy().into_owned()),
    };
    Ok((part, form))
}

fn from_file(
    file: PathBuf,
    source: &Source,
    mode: Mode,
    budget: &mut Budget,
) -> Result<(PathBuf, Form), FetchError> {
    let (name, unpacked) = (source.file_name(), file.with_extension("unpacked"));
    match (source.packing()?, mode) {
        (Some(Packing::Single(compression)), Mode::File) => {
            decompress(compression, &file, &unpacked, budget)?;
            Ok((unpacked, Form::File))
        }
        (Some(packing), Mode::File) => {
            unpack(packing, &file, &unpacked, budget)?;
            Ok((only_file(unpacked)?, Form::File))
        }
        (None, Mode::File) => Ok((file, Form::File)),
        (None, Mode::Any | Mode::Dir) => Ok((file, Form::Named(name))),
        (Some(packing), Mode::Any | Mode::Dir) => {
            if let Some(kind) = packing.single() {
                return Err(FetchError::new(format!(
                    "{kind}-compressed files can only unarchive to a single file: {name:?} needs mode = \"file\""
                )));
            }
            unpack(packing, &file, &unpacked, budget)?;
            from_tree(&unpacked, source)
        }
    }
}

/// The one file of an unpacked archive, at any depth.
fn only_file(mut path: PathBuf) -> Result<PathBuf, FetchError> {
    while fs::symlink_metadata(&path)?.is_dir() {
        let entries = fs::read_dir(&path)?.take(2).collect::<Result<Vec<_>, _>>()?;
        let [only] = &entries[..] else {
            return Err(FetchError::new(
                "expected a single file in the archive for mode = \"file\"; the option archive = \"false\" leaves it packed",
            ));
        };
        path = only.path();
    }
    Ok(path)
}
