//! `client.artifact`: limits and isolation of artifact downloads.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::duration;

/// `artifact { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Artifacts {
    /// Time limit of one download over HTTP.
    #[serde(rename(serialize = "HTTPReadTimeout"), with = "duration")]
    pub http_read_timeout: Duration,
    /// Largest download.
    #[serde(rename(serialize = "HTTPMaxSize"))]
    pub http_max_size: String,
    /// Time limit for all objects of a source in Google Cloud Storage; 0 for none.
    #[serde(rename(serialize = "GCSTimeout"), with = "duration")]
    pub gcs_timeout: Duration,
    /// Time limit for cloning a repository.
    #[serde(with = "duration")]
    pub git_timeout: Duration,
    /// Has no effect: Mercurial is not supported.
    #[serde(with = "duration")]
    pub hg_timeout: Duration,
    /// Time limit of one download from S3. Default: `http_read_timeout`.
    #[serde(rename(serialize = "S3Timeout"), serialize_with = "shown_or_usual")]
    #[serde(deserialize_with = "duration::option::deserialize")]
    pub s3_timeout: Option<Duration>,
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
    /// Absolute paths of the directories from which every job's `file` sources may copy. Without any, such sources are
    /// refused.
    #[serde(skip_serializing)]
    pub file_source_dirs: Vec<String>,
    /// Refuses every `file` source, whatever `file_source_dirs` lists.
    #[serde(skip_serializing)]
    pub disable_file_sources: bool,
    /// Most memory for downloading and unpacking one artifact.
    #[serde(skip_serializing)]
    pub memory_limit: String,
    /// Most memory for each process that fetches a repository.
    #[serde(skip_serializing)]
    pub git_memory_limit: String,
    /// The cloud's metadata service. With it, every job's sources in S3 or Cloud Storage may use [the machine's
    /// credentials](clouds.md#artifacts).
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
            s3_timeout: None,
            decompression_file_count_limit: 4096,
            decompression_size_limit: "100GB".to_owned(),
            disable_artifact_inspection: false,
            disable_filesystem_isolation: false,
            filesystem_isolation_extra_paths: Vec::new(),
            file_source_dirs: Vec::new(),
            disable_file_sources: false,
            memory_limit: "512MiB".to_owned(),
            git_memory_limit: "2GiB".to_owned(),
            instance_metadata_url: String::new(),
            set_environment_variables: String::new(),
        }
    }
}

/// The API shows Nomad's default for a time limit that is not set.
fn shown_or_usual<S: serde::Serializer>(limit: &Option<Duration>, to: S) -> Result<S::Ok, S::Error> {
    duration::serialize(&limit.unwrap_or(Artifacts::default().http_read_timeout), to)
}

/// Parses a size such as `100GB`, `1.5 GiB`, `10Gi` or `1,024` into whole bytes. A comma only separates thousands: Nomad
/// drops every comma, and reads `1,5GB` as 15 GB.
pub fn bytes(text: &str) -> Option<u64> {
    let text = text.trim().to_ascii_lowercase();
    let (number, unit) =
        text.split_at(text.find(|c| !matches!(c, '0'..='9' | '.' | ',')).unwrap_or(text.len()));
    let power =
        |letter: &u8| b"kmgtpe".iter().zip(1..).find_map(|(unit, power)| (unit == letter).then_some(power));
    let unit = match unit.strip_suffix('b').unwrap_or(unit).trim_start().as_bytes() {
        [] => 1,
        [letter] => 1000_u128.pow(power(letter)?),
        [letter, b'i'] => 1024_u128.pow(power(letter)?),
        _ => return None,
    };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if whole.starts_with(',')
        || whole.starts_with("0,")
        || whole.split(',').skip(1).any(|group| group.len() != 3)
    {
        return None;
    }
    let digits: u128 = (whole.replace(',', "") + fraction).parse().ok()?;
    (digits.checked_mul(unit)? / 10_u128.checked_pow(fraction.len().try_into().ok()?)?).try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_as_people_write_them() {
        assert_eq!(bytes("100GB"), Some(100_000_000_000));
        assert_eq!(bytes(" 2 MiB"), Some(2 << 20));
        assert_eq!(bytes("7"), Some(7));
        for (text, size) in [
            ("1.5GiB", 3 << 29),
            ("10Gi", 10 << 30),
            (".5 k", 500),
            ("1,024 mib", 1 << 30),
            ("2PiB", 2 << 50),
            ("4.35MB", 4_350_000),
        ] {
            assert_eq!(bytes(text), Some(size), "{text}");
        }
        for text in ["GB", ".", "1,5GB", "0,500GB", "1.2.3", "-1", "1ib", "1e3", "99999999999TB"] {
            assert_eq!(bytes(text), None, "{text}");
        }
    }
}
