//! Turns an image archive into one that has a single image and no name, so that loading it replaces no other image.
//!
//! The result has only files that this module has named, and a manifest that it has written. Removing the names from
//! the job's own files would miss those that the engine finds through a link, a second entry or another spelling.

mod choice;
#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};

use serde_json::json;
use workdir::flatten;

/// The most memory for decompressing.
const MEMORY_BYTES_MAX: u64 = 512 << 20;
/// The most bytes before an entry's content. The library keeps long names in memory.
const HEADER_BYTES_MAX: u64 = 64 << 10;
/// The most bytes of one JSON file.
const DOCUMENT_BYTES_MAX: u64 = 4 << 20;
/// The most bytes of all names and JSON files.
const KEPT_BYTES_MAX: usize = 32 << 20;
/// The most links in a row.
const LINKS_MAX: usize = 8;

#[derive(Debug, thiserror::Error)]
pub(super) enum ArchiveError {
    #[error(transparent)]
    Read(#[from] io::Error),
    #[error("it has neither the manifest.json of `docker save` nor the index.json of an OCI layout")]
    UnknownFormat,
    #[error("it lacks the file {0:?}")]
    Missing(String),
    #[error("its file {name:?} is not valid: {source}")]
    Invalid { name: String, source: serde_json::Error },
    #[error("none of its images is {wanted:?}; their names are {names:?}")]
    NoSuchImage { wanted: String, names: Vec<String> },
    #[error("it does not have the image for this machine's CPU")]
    OtherPlatform,
    #[error("its names and JSON files have more than {} MiB", KEPT_BYTES_MAX >> 20)]
    TooLarge,
}

/// The entries of an archive by their absolute paths. Of two with one path, the last counts.
#[derive(Default)]
struct Contents(BTreeMap<PathBuf, Entry>);

enum Entry {
    File { position: usize, json: Option<Vec<u8>> },
    Link(PathBuf),
}

/// Writes the archive of the image that `file` has under the name `image`, or of its only one. It gives up soon after
/// `is_wanted` has become false. This blocks.
pub(super) fn without_names(
    file: &File,
    image: &str,
    is_wanted: &dyn Fn() -> bool,
    output: impl Write,
) -> Result<(), ArchiveError> {
    let contents = Contents::read(file, is_wanted)?;
    let chosen = choice::choose(&contents, image)?;
    let config = contents.file(&chosen.config)?.0;
    let layers = chosen.layers.iter().map(|name| Ok(contents.file(name)?.0));
    let layers = layers.collect::<Result<Vec<_>, ArchiveError>>()?;
    // Podman takes the ending of a configuration's name for granted.
    let name = |position: &usize| format!("{position}.{}", if *position == config { "json" } else { "tar" });
    let manifest =
        json!([{"Config": name(&config), "RepoTags": [], "Layers": Vec::from_iter(layers.iter().map(name))}]);
    let (mut builder, manifest) = (tar::Builder::new(output), manifest.to_string());
    append(&mut builder, "manifest.json", manifest.len() as u64, &mut manifest.as_bytes())?;
    each_entry(file, is_wanted, |position, entry| {
        if position == config || layers.contains(&position) {
            append(&mut builder, &name(&position), entry.size(), entry)?;
        }
        Ok(())
    })?;
    Ok(builder.into_inner()?.flush()?)
}

fn append(
    builder: &mut tar::Builder<impl Write>,
    name: &str,
    bytes: u64,
    content: &mut dyn Read,
) -> io::Result<()> {
    let mut header = tar::Header::new_gnu();
    header.set_entry_type(tar::EntryType::Regular);
    header.set_size(bytes);
    header.set_mode(0o644);
    let mut content = content.take(bytes);
    builder.append_data(&mut header, name, &mut content)?;
    // The engine would read the next header in the wrong place.
    if content.limit() > 0 { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(()) }
}

impl Contents {
    fn read(file: &File, is_wanted: &dyn Fn() -> bool) -> Result<Contents, ArchiveError> {
        let (mut contents, mut left) = (Contents::default(), KEPT_BYTES_MAX);
        let mut spend = |bytes: usize| {
            left = left.checked_sub(bytes + size_of::<Entry>()).ok_or(ArchiveError::TooLarge)?;
            Ok::<(), ArchiveError>(())
        };
        each_entry(file, is_wanted, |position, entry| {
            let (path, kind) = (absolute(&entry.path()?), entry.header().entry_type());
            spend(path.as_os_str().len())?;
            let found = if let Some(target) = entry.link_name()?.filter(|_| !kind.is_file()) {
                spend(path.as_os_str().len() + target.as_os_str().len())?;
                let base = path.parent().filter(|_| kind.is_symlink()).unwrap_or(Path::new("/"));
                Entry::Link(absolute(&base.join(target)))
            } else {
                let mut bytes = Vec::new();
                if entry.size() <= DOCUMENT_BYTES_MAX {
                    entry.read_to_end(&mut bytes)?;
                }
                let json = matches!(bytes.trim_ascii_start(), [b'{' | b'[', ..]).then_some(bytes);
                spend(json.as_ref().map_or(0, Vec::len))?;
                Entry::File { position, json }
            };
            contents.0.insert(path, found);
            Ok(())
        })?;
        Ok(contents)
    }

    /// The position of a file, and its content if that looks like JSON.
    fn file(&self, name: &str) -> Result<(usize, &[u8]), ArchiveError> {
        let mut path = &absolute(Path::new(name));
        for _ in 0..LINKS_MAX {
            match self.0.get(path) {
                Some(Entry::File { position, json }) => {
                    return Ok((*position, json.as_deref().unwrap_or_default()));
                }
                Some(Entry::Link(target)) => path = target,
                None => break,
            }
        }
        Err(ArchiveError::Missing(name.to_owned()))
    }

    fn document<T: serde::de::DeserializeOwned>(&self, name: &str) -> Result<T, ArchiveError> {
        serde_json::from_slice(self.file(name)?.1)
            .map_err(|source| ArchiveError::Invalid { name: name.to_owned(), source })
    }
}

fn absolute(path: &Path) -> PathBuf {
    flatten(&Path::new("/").join(path))
}

/// The archive's bytes, for as long as they are wanted and allowed.
struct Metered<'a> {
    bytes: Box<dyn Read>,
    allowed: &'a Cell<u64>,
    is_wanted: &'a dyn Fn() -> bool,
}

impl Read for Metered<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if !(self.is_wanted)() {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        let read = self.bytes.read(buffer)?;
        let left = self.allowed.get().checked_sub(read as u64);
        self.allowed.set(left.ok_or_else(|| io::Error::other("an entry's header is too long"))?);
        Ok(read)
    }
}

fn each_entry(
    mut file: &File,
    is_wanted: &dyn Fn() -> bool,
    mut visit: impl FnMut(usize, &mut tar::Entry<'_, Metered<'_>>) -> Result<(), ArchiveError>,
) -> Result<(), ArchiveError> {
    file.rewind()?;
    let (bytes, allowed) =
        (artifact::decompressed(file.try_clone()?, MEMORY_BYTES_MAX)?, Cell::new(HEADER_BYTES_MAX));
    let mut archive = tar::Archive::new(Metered { bytes, allowed: &allowed, is_wanted });
    for (position, entry) in archive.entries()?.enumerate() {
        let mut entry = entry?;
        // Its holes could be of any size, and no program saves an image with one.
        if entry.header().entry_type().is_gnu_sparse() {
            return Err(io::Error::other("it has a sparse file").into());
        }
        allowed.set(u64::MAX);
        visit(position, &mut entry)?;
        io::copy(&mut entry, &mut io::sink())?;
        allowed.set(HEADER_BYTES_MAX);
    }
    Ok(())
}
