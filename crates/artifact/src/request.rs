//! The request that the agent sends to the fetch process.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::Isolation;

/// How the source is stored at the destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Mode {
    /// An archive is unpacked, a file is put into the destination under its own name.
    #[default]
    Any,
    /// The destination is the file itself.
    File,
    /// The source is a directory.
    Dir,
}

/// One artifact of a task.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Request {
    /// For example `git::https://example.org/a.git//folder?ref=v1`.
    pub source: String,
    /// The job's `options` block, for example `checksum`.
    pub options: BTreeMap<String, String>,
    /// Headers for HTTP.
    pub headers: BTreeMap<String, String>,
    pub mode: Mode,
    /// Accept any certificate.
    pub insecure: bool,
    /// Absolute path of the directory that confines all writes.
    pub root: PathBuf,
    /// Where the artifact goes, beneath `root`.
    pub destination: PathBuf,
    /// Absolute path of a directory for this artifact alone, which no task can reach. It is made and removed.
    pub scratch: PathBuf,
    /// User and group id for the destination and everything in it. Without them, placed files are the agent's.
    pub owner: Option<(u32, u32)>,
    pub limits: Limits,
}

/// What the fetch process reads as JSON. A bare [`Request`] is read as an order with the default isolation.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Order {
    #[serde(flatten)]
    pub request: Request,
    #[serde(default)]
    pub isolation: Isolation,
}

/// The operator's names of two limits, for messages.
pub(crate) const FILES_KEY: &str = "client.artifact.decompression_file_count_limit";
pub(crate) const BYTES_KEY: &str = "client.artifact.decompression_size_limit";

/// Size and time limits for one artifact.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Limits {
    pub download_bytes: u64,
    pub unpacked_bytes: u64,
    pub unpacked_files: u64,
    /// Timeout for HTTP.
    pub http_ms: u64,
    /// Timeout for S3; `None` for that of HTTP.
    pub s3_ms: Option<u64>,
    /// Timeout for all objects of a source in Cloud Storage; `None` for that of HTTP.
    pub gcs_ms: Option<u64>,
    /// Timeout for git.
    pub git_ms: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            download_bytes: 100 << 30,
            unpacked_bytes: 100 << 30,
            unpacked_files: 4096,
            http_ms: 30 * 60 * 1000,
            s3_ms: None,
            gcs_ms: None,
            git_ms: 30 * 60 * 1000,
        }
    }
}
