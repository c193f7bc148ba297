//! Supplies the HCL parser with variables (from flags, files and the environment) and file system access.

use super::{limited, reason};
use crate::args::Source;
use jobspec::{FileError, Files, Given, Options, Submitted};
use serde_json::Value;
use sorting::SliceOrder;
use std::path::Path;

/// Prefix of environment variables that set job variables.
const PREFIX: &str = "NOMAD_VAR_";

/// Maximum number of files in a directory listing.
const LIST_MAX: usize = 10_000;

/// Parses a job file, and returns the values of its variables too. `name` is the file name for diagnostics.
pub(super) fn parse(text: &str, name: &str, source: &Source) -> Result<(Value, Submitted), String> {
    let given = given(source)?;
    let directory = std::env::current_dir().map(|path| path.display().to_string()).unwrap_or_default();
    let home = std::env::var("HOME").unwrap_or_default();
    let files = Files { read: &read, exists: &exists, list: &list, directory: &directory, home: &home };
    let options = Options {
        given,
        undeclared_is_error: source.hcl2_strict.unwrap_or(true),
        files: Some(files),
        mint: &|| runtime::Mint::random().uuid().into_bytes(),
    };
    jobspec::parse(name, text, &options)
        .and_then(|job| Ok((job, jobspec::submitted(name, text, &options)?)))
        .map_err(|diagnostics| format!("{diagnostics}{}", super::advice::lines(name, text, &diagnostics)))
}

fn given(source: &Source) -> Result<Vec<Given>, String> {
    let mut given = Vec::new();
    for (name, value) in std::env::vars_os() {
        let Some(name) = name.to_str().and_then(|name| name.strip_prefix(PREFIX)) else { continue };
        let value = value.into_string().map_err(|_| format!("the variable {PREFIX}{name} is not UTF-8"))?;
        given.push(Given::Environment { name: name.to_owned(), value });
    }
    given.order_by(|a, b| format!("{a:?}").cmp(&format!("{b:?}")));
    for (number, path) in source.var_file.iter().enumerate() {
        given.extend(arguments_after(source, number));
        let file = std::fs::File::open(path).map_err(|error| format!("{path}: {}", reason(&error)))?;
        let text = limited(file, path).map_err(|failure| failure.message)?;
        given.push(Given::File { name: path.clone(), text });
    }
    given.extend(arguments_after(source, source.var_file.len()));
    Ok(given)
}

/// The `-var` values that follow exactly `files` `-var-file` flags. As in Nomad, values without `=` are ignored.
fn arguments_after(source: &Source, files: usize) -> impl Iterator<Item = Given> {
    source.vars_after(files).filter_map(|argument| {
        let (name, value) = argument.split_once('=')?;
        Some(Given::Argument { name: name.to_owned(), value: value.to_owned() })
    })
}

fn read(path: &str) -> Result<Vec<u8>, FileError> {
    std::fs::read(path).map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => FileError::Missing,
        _ => FileError::Other(reason(&error)),
    })
}

fn exists(path: &str) -> Result<bool, String> {
    match std::fs::metadata(path) {
        Ok(data) if data.is_file() => Ok(true),
        Ok(_) => Err(format!("{path} is not a regular file, but {path:?}")),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(reason(&error)),
    }
}

fn list(directory: &str) -> Result<Vec<String>, String> {
    let root = Path::new(directory);
    let mut open = vec![root.to_owned()];
    let mut found = Vec::new();
    while let Some(at) = open.pop() {
        let entries = std::fs::read_dir(&at).map_err(|error| reason(&error))?;
        for entry in entries {
            let path = entry.map_err(|error| reason(&error))?.path();
            if path.is_dir() && !path.is_symlink() {
                open.push(path);
            } else if let Ok(relative) = path.strip_prefix(root) {
                found.push(relative.display().to_string());
            }
            if found.len() + open.len() > LIST_MAX {
                return Err(format!("{directory} holds more than {LIST_MAX} files"));
            }
        }
    }
    found.order();
    Ok(found)
}
