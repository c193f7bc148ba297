//! Reads specification files other than jobs, and writes examples of them.

use super::job_file::reason;
use crate::args::Example;
use crate::console::{Console, Failure};
use gotext::text_file::{ReadError, TextFile};
use std::io::Read;

/// Maximum file size in bytes.
const SIZE_LIMIT: u64 = 4 * 1024 * 1024;

/// The text of a file, or of standard input for `-`. The error says what could not be read and why.
pub fn text(path: &str) -> Result<String, String> {
    if path == "-" {
        return limited(std::io::stdin().lock(), "standard input");
    }
    let file = std::fs::File::open(path).map_err(|error| format!("open {path}: {}", reason(&error)))?;
    if file.metadata().is_ok_and(|data| data.is_dir()) {
        return Err(format!("read {path}: is a directory"));
    }
    limited(file, path)
}

fn limited(from: impl Read, name: &str) -> Result<String, String> {
    let read = TextFile::read(from, SIZE_LIMIT).and_then(|file| Ok(file.into_text()?));
    read.map_err(|error| match error {
        ReadError::Io(error) => format!("read {name}: {}", reason(&error)),
        other => format!("read {name}: {other}"),
    })
}

/// An example in HCL and JSON, with its default file name without the extension.
pub(crate) struct Examples {
    /// The kind of object for the success message, such as `node pool`.
    pub(crate) noun: &'static str,
    pub(crate) name: &'static str,
    pub(crate) hcl: &'static str,
    pub(crate) json: &'static str,
}

/// Write an example to a new file.
pub(crate) fn write(args: &Example, examples: &Examples) -> Result<u8, Failure> {
    let (extension, text) = if args.json { ("json", examples.json) } else { ("hcl", examples.hcl) };
    let given = args.filename.clone().filter(|name| !name.is_empty());
    let name = given.unwrap_or_else(|| format!("{}.{extension}", examples.name));
    let failed = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::AlreadyExists => Failure::new(format!("File {name:?} already exists")),
        _ => Failure::new(format!("Failed to write {name:?}: {}", reason(&error))),
    };
    crate::user_file::create(&name, text.as_bytes()).map_err(failed)?;
    if !args.quiet {
        Console::plain().line(format!("Example {} specification written to {name}", examples.noun));
    }
    Ok(0)
}

#[cfg(test)]
mod tests {
    #[test]
    fn file_errors_are_reported() {
        assert_eq!(super::text("missing.hcl"), Err("open missing.hcl: no such file or directory".to_owned()));
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().display().to_string();
        assert_eq!(super::text(&path), Err(format!("read {path}: is a directory")));
        let large = dir.path().join("large");
        std::fs::write(&large, vec![b' '; super::SIZE_LIMIT as usize + 1]).unwrap();
        assert!(super::text(&large.display().to_string()).unwrap_err().contains("large: larger than"));
    }
}
