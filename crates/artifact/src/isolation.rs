//! The operator's settings for what a download may reach and use.

use std::path::PathBuf;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// How downloads are confined on a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Isolation {
    /// Absolute paths of the agent's directories and configuration files, which no source may read. `/proc`, `/sys`,
    /// `/dev` and the directory that holds the allocations are hidden in any case. A missing path is ignored.
    pub hidden: Vec<PathBuf>,
    /// Absolute paths of the only directories from which a `file` source may copy. A missing one is ignored.
    pub file_source_dirs: Vec<PathBuf>,
    /// Turns Landlock off. Everything else still holds.
    pub disable_filesystem_isolation: bool,
    /// Further paths that Landlock allows. They do not open a hidden path to a `file` source.
    pub extra_paths: Vec<ExtraPath>,
    /// Most memory for downloading and unpacking, bytes.
    pub memory_bytes: u64,
    /// Most memory for each process that fetches a repository, bytes.
    pub git_memory_bytes: u64,
    /// The directory with the node's SSH keys, `config` and `known_hosts`. By default, `.ssh` of the agent's user.
    pub ssh_dir: Option<PathBuf>,
    /// The metadata service from which a source in a bucket gets the machine's credentials; empty for none.
    pub instance_metadata_url: String,
}

impl Isolation {
    pub(crate) fn metadata(&self) -> Option<&str> {
        Some(self.instance_metadata_url.as_str()).filter(|address| !address.is_empty())
    }
}

impl Default for Isolation {
    fn default() -> Self {
        Isolation {
            hidden: Vec::new(),
            file_source_dirs: Vec::new(),
            disable_filesystem_isolation: false,
            extra_paths: Vec::new(),
            memory_bytes: 512 << 20,
            git_memory_bytes: 2 << 30,
            ssh_dir: None,
            instance_metadata_url: String::new(),
        }
    }
}

/// An entry of `filesystem_isolation_extra_paths`. It is parsed from Nomad's form: `d` or `f`, letters of `rwcx`, and an
/// absolute path, with colons between them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExtraPath {
    pub(crate) rights: String,
    pub(crate) path: PathBuf,
}

/// The text is not an [`ExtraPath`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a path with permissions, such as \"d:rx:/srv/tools\" or \"f:r:/srv/ca.pem\"")]
pub struct InvalidExtraPath(String);

impl FromStr for ExtraPath {
    type Err = InvalidExtraPath;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let known = |rights: &str| !rights.is_empty() && rights.chars().all(|right| "rwcx".contains(right));
        match text.splitn(3, ':').collect::<Vec<_>>()[..] {
            ["d" | "f", rights, path] if known(rights) && path.starts_with('/') => {
                Ok(ExtraPath { rights: rights.to_owned(), path: path.into() })
            }
            _ => Err(InvalidExtraPath(text.to_owned())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extra_paths_have_nomads_form() {
        assert_eq!("d:rx:/a:b".parse(), Ok(ExtraPath { rights: "rx".into(), path: "/a:b".into() }));
        for wrong in ["/a", "d::/a", "d:q:/a", "x:r:/a", "f:r:a"] {
            assert_eq!(wrong.parse::<ExtraPath>(), Err(InvalidExtraPath(wrong.into())));
        }
    }
}
