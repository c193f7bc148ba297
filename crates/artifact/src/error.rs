//! Why a fetch fails. The texts appear in a task's events.

use std::io;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub(crate) enum FetchError {
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The work needs more memory than it may have. The downloader adds the limit to the text.
    #[error("{0}")]
    Memory(String),
    /// An HTTP status that is no success.
    #[error("bad response code: {0}")]
    Status(u16),
    #[error("{0}")]
    Failed(String),
}

/// What Drover does not do for a job.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("file sources are off on this node; client.artifact.file_source_dirs lists directories for them")]
    FileSourcesOff,
    #[error(
        "cannot read {0}: it leads to none of the directories in this node's client.artifact.file_source_dirs"
    )]
    Unlisted(PathBuf),
    #[error(
        "cannot read {0}: a file source may not lead into /proc, /sys, /dev or the agent's own directories and \
         configuration"
    )]
    Hidden(PathBuf),
    #[error(
        "git does not fetch from a path of the node; serve the repository, or use a file source in \
         client.artifact.file_source_dirs"
    )]
    LocalRepository,
    #[error(
        "mode = \"dir\" needs an archive, because HTTP cannot list a directory; leave mode out for a single file"
    )]
    DirectoryOverHttp,
    #[error(
        "{0:?} is empty and may be a folder, and the store gives no list of it; grant the permission to list, or \
         write mode = \"file\" for an empty file"
    )]
    MayBeFolder(String),
    #[error(
        "cannot run git: it is not installed where an unprivileged user may run it; \
         client.artifact.filesystem_isolation_extra_paths allows further directories"
    )]
    GitOutOfReach,
    #[error("the destination {0} is outside the allocation's directory")]
    Outside(PathBuf),
    #[error("the agent keeps {0} for itself, so an artifact cannot be placed there")]
    Kept(PathBuf),
    #[error("{0} exists and is not a directory; links are not followed")]
    NotDirectory(PathBuf),
    #[error("there are more than {} directories within one another", crate::staging::DEPTH_MAX)]
    TooDeep,
}

impl FetchError {
    pub(crate) fn new(why: impl Into<String>) -> Self {
        FetchError::Failed(why.into())
    }

    /// Puts what was attempted before an error's text.
    pub(crate) fn during(attempt: &str, error: io::Error) -> Self {
        io::Error::new(error.kind(), format!("{attempt}: {error}")).into()
    }
}

impl From<io::Error> for FetchError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::OutOfMemory => FetchError::Memory(error.to_string()),
            _ => FetchError::Failed(error.to_string()),
        }
    }
}

impl From<cloud::CloudError> for FetchError {
    fn from(error: cloud::CloudError) -> Self {
        FetchError::Failed(error.to_string())
    }
}

impl From<rustix::io::Errno> for FetchError {
    fn from(error: rustix::io::Errno) -> Self {
        io::Error::from(error).into()
    }
}
