//! From files and directories to one `Config`.
//!
//! Every file is parsed, screened and decoded on its own first, so that an error names the file it stands in; only
//! then are the trees joined. Directories are not entered recursively.

use super::decode::{DecodeError, DecodeErrorKind, Source};
use super::findings::Findings;
use super::node::Node;
use super::{Config, ConfigError, Written, hcl, merge, unsupported};
use gotext::text_file::TextFile;
use serde::Deserialize;
use sorting::SliceOrder;
use std::path::{Path, PathBuf};

/// A configuration file larger than this is refused, in bytes.
const FILE_SIZE_LIMIT: u64 = 4 * 1024 * 1024;
/// More files than this in all are refused.
const FILE_COUNT_LIMIT: usize = 1000;
/// The files of a directory that are read.
const ENDINGS: [&str; 2] = ["hcl", "json"];

/// What loading gave.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The joined configuration, not yet validated.
    pub config: Config,
    /// The files that were read, in the order in which they were applied.
    pub files: Vec<PathBuf>,
    /// The keys that the files set.
    pub written: Written,
    /// Sentences about keys that were accepted without effect.
    pub warnings: Vec<String>,
}

/// Read every path in order: a file as it is, a directory as its `*.hcl` and `*.json` files by name. With `dev`, the
/// settings of development mode are the base that the files are laid over.
pub fn load(paths: &[PathBuf], dev: bool) -> Result<Loaded, ConfigError> {
    let (loaded, faults) = load_all(paths, dev);
    faults.into_iter().next().map_or(Ok(loaded), Err)
}

/// As [`load`], but goes on without each file or key that is wrong, and gives all errors.
pub fn load_all(paths: &[PathBuf], dev: bool) -> (Loaded, Vec<ConfigError>) {
    let mut tree = if dev { dev_tree() } else { Node::empty_block() };
    let (mut files, mut found) = (Vec::new(), Findings::default());
    for path in paths {
        let expanded = expand(path, &mut found.warnings);
        files.extend(found.note(expanded).unwrap_or_default());
    }
    if files.len() > FILE_COUNT_LIMIT {
        found.errors.push(ConfigError::TooMany { limit: FILE_COUNT_LIMIT });
        files.clear();
    }
    for file in &files {
        if let Some(node) = found.note(read(file)).and_then(|node| found.sift(node, file)) {
            merge::merge(&mut tree, node);
        }
    }
    let mut config = found.note(decode(&tree, Path::new("merged configuration"))).unwrap_or_default();
    let Findings { mut errors, mut warnings } = found;
    let (of_options, wrong_options) = config.apply_docker_options();
    warnings.extend(of_options);
    errors.extend(wrong_options);
    config.dev_mode = dev;
    config.tls.complete();
    let written = Written::of(tree.into_json());
    (Loaded { config, files, written, warnings }, errors)
}

/// Read one text as if it were a file of that name, for tests and for configuration that comes from elsewhere.
pub fn parse(text: &str, name: &Path) -> Result<Config, ConfigError> {
    let mut node = syntax(text, name, &[])?.without_nulls();
    unsupported::screen(&mut node, name)?;
    decode(&node, name)
}

/// The values of a text in the syntax of configuration files, whatever their keys mean: namespaces, quotas and variables
/// are written in it too.
pub fn values(text: &str, name: &Path) -> Result<serde_json::Value, ConfigError> {
    // The blocks that the files of volumes and quotas may have several times.
    Ok(syntax(text, name, &["capability", "constraint", "device", "limit", "node_pool", "topology"])?
        .into_json())
}

pub(crate) fn dev_tree() -> Node {
    hcl::parse(include_str!("dev.hcl")).expect("dev.hcl is part of the program and a test parses it")
}

pub(crate) fn decode(tree: &Node, file: &Path) -> Result<Config, ConfigError> {
    Config::deserialize(Source(tree)).map_err(|error| located(error, file))
}

pub(super) fn located(error: DecodeError, file: &Path) -> ConfigError {
    let file = file.to_owned();
    let mut path = error.path;
    match error.kind {
        DecodeErrorKind::UnknownKey => {
            let key = path.pop().unwrap_or_default();
            ConfigError::UnknownKey { file, line: error.line, key, block: path.join(".") }
        }
        DecodeErrorKind::Invalid(message) => {
            ConfigError::Invalid { file, line: error.line, key: path.join("."), message }
        }
    }
}

fn expand(path: &Path, warnings: &mut Vec<String>) -> Result<Vec<PathBuf>, ConfigError> {
    let unreadable = |source| ConfigError::Read { file: path.to_owned(), source };
    if !std::fs::metadata(path).map_err(unreadable)?.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let mut files = Vec::new();
    for entry in std::fs::read_dir(path).map_err(unreadable)? {
        let file = entry.map_err(unreadable)?.path();
        let ending = file.extension().unwrap_or_default();
        let known = ENDINGS.iter().any(|known| ending.eq_ignore_ascii_case(known));
        // Editors leave `.#name.hcl` and `name.hcl~` behind; the first has the extension.
        let hidden = file.file_name().is_some_and(|n| n.as_encoded_bytes().starts_with(b"."));
        if !known || hidden || !file.is_file() {
            continue;
        }
        if ENDINGS.iter().any(|known| ending == *known) {
            files.push(file);
        } else {
            // Nomad skips such a file, so reading it would change the settings of an agent that is upgraded.
            warnings.push(format!(
                "{} is not read; its name must end in .hcl or .json, in lower case",
                file.display()
            ));
        }
    }
    files.order();
    Ok(files)
}

fn read(file: &Path) -> Result<Node, ConfigError> {
    let unreadable = |source| ConfigError::Read { file: file.to_owned(), source };
    let size = std::fs::metadata(file).map_err(unreadable)?.len();
    if size > FILE_SIZE_LIMIT {
        return Err(ConfigError::TooLarge { file: file.to_owned(), size, limit: FILE_SIZE_LIMIT });
    }
    let text = TextFile::decode(&std::fs::read(file).map_err(unreadable)?).into_text();
    let text = text.map_err(|source| ConfigError::Encoding { file: file.to_owned(), source })?;
    Ok(syntax(&text, file, &[])?.without_nulls())
}

fn syntax(text: &str, file: &Path, lists: &[&str]) -> Result<Node, ConfigError> {
    // As in Nomad, the text decides and not the file's name. No file in HCL begins with a bracket.
    if text.trim_start().starts_with(['{', '[']) {
        Ok(Node::from_json(crate::json::parse(text).map_err(|e| ConfigError::Syntax {
            file: file.to_owned(),
            line: u32::try_from(e.line()).unwrap_or(0),
            message: e.to_string(),
        })?))
    } else if let Some((_, line)) = gotext::line_ends::bare_return(text) {
        Err(ConfigError::Syntax {
            file: file.to_owned(),
            line,
            message: gotext::line_ends::BARE_RETURN.to_owned(),
        })
    } else {
        hcl::parse_with_lists(text, lists).map_err(|e| ConfigError::Syntax {
            file: file.to_owned(),
            line: e.at.line,
            message: e.message,
        })
    }
}
