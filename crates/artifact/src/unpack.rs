//! Unpacks archives, recognized by file extension. Devices and pipes in them become empty files.

mod budget;
mod sparse;
mod tar_entries;
mod tree;
mod zip_entries;
mod zstd_frames;

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

pub(crate) use budget::Budget;

use crate::{FetchError, staging};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Compression {
    None,
    Gzip,
    Bzip2,
    Xz,
    Zstd,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Packing {
    Tar(Compression),
    Zip,
    /// One file, compressed.
    Single(Compression),
}

const ENDINGS: &[(&str, Packing)] = &[
    ("tar.gz", Packing::Tar(Compression::Gzip)),
    ("tgz", Packing::Tar(Compression::Gzip)),
    ("tar.bz2", Packing::Tar(Compression::Bzip2)),
    ("tbz2", Packing::Tar(Compression::Bzip2)),
    ("tar.xz", Packing::Tar(Compression::Xz)),
    ("txz", Packing::Tar(Compression::Xz)),
    ("tar.zst", Packing::Tar(Compression::Zstd)),
    ("tzst", Packing::Tar(Compression::Zstd)),
    ("tar", Packing::Tar(Compression::None)),
    ("zip", Packing::Zip),
    ("gz", Packing::Single(Compression::Gzip)),
    ("bz2", Packing::Single(Compression::Bzip2)),
    ("xz", Packing::Single(Compression::Xz)),
    ("zst", Packing::Single(Compression::Zstd)),
];

impl Packing {
    /// Detects the format from the `archive` option or else the file name. `archive=false` disables unpacking.
    pub(crate) fn of(name: &str, archive: &str) -> Result<Option<Self>, FetchError> {
        if matches!(archive, "false" | "0") {
            return Ok(None);
        }
        if !archive.is_empty() && !matches!(archive, "true" | "1") {
            let named = ENDINGS.iter().find(|(ending, _)| *ending == archive).map(|(_, packing)| *packing);
            return match named {
                Some(packing) => Ok(Some(packing)),
                None => Err(FetchError::new(format!("archives of the kind {archive:?} are not supported"))),
            };
        }
        let fits = |ending: &str| name.strip_suffix(ending).is_some_and(|rest| rest.ends_with('.'));
        Ok(ENDINGS.iter().find(|(ending, _)| fits(ending)).map(|(_, packing)| *packing))
    }

    /// The compression's name, if this is a single compressed file.
    pub(crate) fn single(self) -> Option<&'static str> {
        match self {
            Packing::Single(Compression::Gzip) => Some("gzip"),
            Packing::Single(Compression::Bzip2) => Some("bzip2"),
            Packing::Single(Compression::Xz) => Some("xz"),
            Packing::Single(Compression::Zstd) => Some("zstd"),
            _ => None,
        }
    }
}

/// Decompresses a single file to `target`.
pub(crate) fn decompress(
    compression: Compression,
    file: &Path,
    target: &Path,
    budget: &mut Budget,
) -> Result<(), FetchError> {
    budget.write(&mut open(file, compression, budget)?, target, 0o622).map(drop)
}

/// Unpacks an archive into a directory.
pub(crate) fn unpack(
    packing: Packing,
    file: &Path,
    into: &Path,
    budget: &mut Budget,
) -> Result<(), FetchError> {
    staging::make_dir(into)?;
    match packing {
        Packing::Zip => zip_entries::unpack(file, into, budget),
        Packing::Tar(compression) => tar_entries::unpack(open(file, compression, budget)?, into, budget),
        Packing::Single(_) => Err(FetchError::new("a single compressed file is not an archive")),
    }
}

/// Opens a compressed file for reading.
fn open(path: &Path, compression: Compression, budget: &Budget) -> Result<Box<dyn Read>, FetchError> {
    Ok(decoder(BufReader::new(File::open(path)?), compression, budget.memory_bytes)?)
}

/// Reads a file that its first bytes may show to be compressed, with at most `memory_bytes` for the decoder.
///
/// # Errors
/// The file cannot be read, or its first frame is damaged or needs more memory.
pub fn decompressed(file: File, memory_bytes: u64) -> io::Result<Box<dyn Read>> {
    let mut file = BufReader::new(file);
    let compression = match file.fill_buf()? {
        [0x1f, 0x8b, ..] => Compression::Gzip,
        [b'B', b'Z', b'h', ..] => Compression::Bzip2,
        [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Compression::Xz,
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Compression::Zstd,
        _ => Compression::None,
    };
    decoder(file, compression, memory_bytes)
}

fn decoder(file: BufReader<File>, compression: Compression, memory_bytes: u64) -> io::Result<Box<dyn Read>> {
    Ok(match compression {
        Compression::None => Box::new(file),
        Compression::Gzip => Box::new(flate2::read::MultiGzDecoder::new(file)),
        Compression::Bzip2 => Box::new(bzip2::read::MultiBzDecoder::new(file)),
        Compression::Xz => {
            let limit_kib = u32::try_from(memory_bytes >> 10).unwrap_or(u32::MAX);
            Box::new(lzma_rust2::XzReader::new_mem_limit(file, true, limit_kib))
        }
        Compression::Zstd => Box::new(zstd_frames::Frames::new(file, memory_bytes)?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Limits;

    #[test]
    fn format_is_detected_from_the_extension() {
        let of = |name: &str, archive: &str| Packing::of(name, archive).ok().flatten();
        assert_eq!(of("a.tar.gz", ""), Some(Packing::Tar(Compression::Gzip)));
        assert_eq!(of("a.gz", ""), Some(Packing::Single(Compression::Gzip)));
        assert_eq!(of("a.tar.gz", "false"), None);
        assert_eq!(of("download", "zip"), Some(Packing::Zip));
        assert_eq!(of("targz", ""), None);
        assert!(Packing::of("a", "rar").is_err());
    }

    #[test]
    fn decompression_bomb_hits_the_limit() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.tar");
        let mut builder = tar::Builder::new(File::create(&path).unwrap());
        for name in ["a", "b"] {
            let mut header = tar::Header::new_gnu();
            header.set_size(1000);
            header.set_mode(0o644);
            builder.append_data(&mut header, name, io::repeat(0).take(1000)).unwrap();
        }
        builder.finish().unwrap();
        let unpack = |limits: Limits| {
            let into = dir.path().join("out");
            unpack(Packing::Tar(Compression::None), &path, &into, &mut Budget::new(limits, u64::MAX))
                .map_err(|error| error.to_string())
        };
        assert_eq!(unpack(Limits::default()), Ok(()));
        let small = Limits { unpacked_bytes: 1500, ..Limits::default() };
        assert!(
            unpack(small)
                .unwrap_err()
                .starts_with("the archive holds more than 1500 bytes (client.artifact.")
        );
        let few = Limits { unpacked_files: 1, ..Limits::default() };
        assert!(unpack(few).unwrap_err().starts_with("the archive has more than 1 files (client.artifact."));
    }
}
