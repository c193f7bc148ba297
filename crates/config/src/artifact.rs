//! `client.artifact`: limits and isolation of artifact downloads.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::duration;

/// `artifact { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Artifacts {
    /// Time limit of one download over HTTP or from S3.
    #[serde(rename(serialize = "HTTPReadTimeout"), with = "duration")]
    pub http_read_timeout: Duration,
    /// Largest download.
    #[serde(rename(serialize = "HTTPMaxSize"))]
    pub http_max_size: String,
    /// Has no effect: GCS is not built.
    #[serde(rename(serialize = "GCSTimeout"), with = "duration")]
    pub gcs_timeout: Duration,
    /// Time limit for cloning a repository.
    #[serde(with = "duration")]
    pub git_timeout: Duration,
    /// Has no effect: Mercurial is not built.
    #[serde(with = "duration")]
    pub hg_timeout: Duration,
    /// Has no effect: `http_read_timeout` holds for S3, too.
    #[serde(rename(serialize = "S3Timeout"), with = "duration")]
    pub s3_timeout: Duration,
    /// Most files in one archive.
    pub decompression_file_count_limit: u64,
    /// Largest unpacked size of one archive.
    pub decompression_size_limit: String,
    /// Has no effect: what is fetched never leaves the allocation's directory.
    pub disable_artifact_inspection: bool,
    /// Turns Landlock off for downloads. They still have no privileges.
    pub disable_filesystem_isolation: bool,
    /// Further paths that Landlock allows downloads, such as `d:rx:/srv/tools` or `f:r:/srv/ca.pem`.
    pub filesystem_isolation_extra_paths: Vec<String>,
    /// Refuses every `file` source.
    #[serde(skip_serializing)]
    pub disable_file_sources: bool,
    /// Most memory for downloading and unpacking one artifact.
    #[serde(skip_serializing)]
    pub memory_limit: String,
    /// Most memory for each process that fetches a repository.
    #[serde(skip_serializing)]
    pub git_memory_limit: String,
    /// The cloud's metadata service. With it, every job's S3 sources may use the keys of the machine's role.
    #[serde(skip_serializing)]
    pub instance_metadata_url: String,
    /// The agent's environment variables that downloads inherit, separated by commas.
    pub set_environment_variables: String,
}

impl Default for Artifacts {
    fn default() -> Self {
        let half_an_hour = Duration::from_secs(1800);
        Artifacts {
            http_read_timeout: half_an_hour,
            http_max_size: "100GB".to_owned(),
            gcs_timeout: half_an_hour,
            git_timeout: half_an_hour,
            hg_timeout: half_an_hour,
            s3_timeout: half_an_hour,
            decompression_file_count_limit: 4096,
            decompression_size_limit: "100GB".to_owned(),
            disable_artifact_inspection: false,
            disable_filesystem_isolation: false,
            filesystem_isolation_extra_paths: Vec::new(),
            disable_file_sources: false,
            memory_limit: "512MiB".to_owned(),
            git_memory_limit: "2GiB".to_owned(),
            instance_metadata_url: String::new(),
            set_environment_variables: String::new(),
        }
    }
}

/// Parses a size such as `100GB`, `512 MiB` or `1024` into bytes.
pub fn bytes(text: &str) -> Option<u64> {
    let text = text.trim();
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let unit = match text[digits..].trim().to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "k" | "kb" => 1_000,
        "kib" => 1 << 10,
        "m" | "mb" => 1_000_000,
        "mib" => 1 << 20,
        "g" | "gb" => 1_000_000_000,
        "gib" => 1 << 30,
        "t" | "tb" => 1_000_000_000_000,
        "tib" => 1 << 40,
        _ => return None,
    };
    text[..digits].parse::<u64>().ok()?.checked_mul(unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_as_people_write_them() {
        assert_eq!(bytes("100GB"), Some(100_000_000_000));
        assert_eq!(bytes(" 2 MiB"), Some(2 << 20));
        assert_eq!(bytes("7"), Some(7));
        assert_eq!((bytes("GB"), bytes("1.5GB"), bytes("99999999999TB")), (None, None, None));
    }
}
