//! Converts `client.artifact` to the limits and the isolation of downloads.

use std::path::PathBuf;

use client_agent::{ArtifactIsolation, ArtifactLimits};
use config::{Artifacts, bytes};

use super::error::AgentError;

pub(super) fn limits(own: &Artifacts) -> Result<ArtifactLimits, AgentError> {
    let ms = |time: std::time::Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let or_unlimited = |limit| if limit == 0 { u64::MAX } else { limit };
    Ok(ArtifactLimits {
        download_bytes: or_unlimited(size("http_max_size", &own.http_max_size)?),
        unpacked_bytes: or_unlimited(size("decompression_size_limit", &own.decompression_size_limit)?),
        unpacked_files: or_unlimited(own.decompression_file_count_limit),
        http_ms: ms(own.http_read_timeout),
        s3_ms: own.s3_timeout.filter(|set| !set.is_zero()).map(ms),
        gcs_ms: Some(or_unlimited(ms(own.gcs_timeout))),
        git_ms: ms(own.git_timeout),
    })
}

/// `hidden` holds the paths that no source may read.
pub(super) fn isolation(own: &Artifacts, hidden: Vec<PathBuf>) -> Result<ArtifactIsolation, AgentError> {
    let extra_paths = own.filesystem_isolation_extra_paths.iter().map(|text| text.parse());
    let wrong =
        |error| AgentError::Flag(format!("client.artifact.filesystem_isolation_extra_paths: {error}"));
    if let Some(dir) = own.file_source_dirs.iter().find(|dir| !dir.starts_with('/')) {
        return Err(AgentError::Flag(format!(
            "client.artifact.file_source_dirs: {dir:?} is not an absolute path"
        )));
    }
    let source_dirs = own.file_source_dirs.iter().filter(|_| !own.disable_file_sources);
    Ok(ArtifactIsolation {
        hidden,
        file_source_dirs: source_dirs.map(PathBuf::from).collect(),
        disable_filesystem_isolation: own.disable_filesystem_isolation,
        extra_paths: extra_paths.collect::<Result<_, _>>().map_err(wrong)?,
        memory_bytes: size("memory_limit", &own.memory_limit)?,
        git_memory_bytes: size("git_memory_limit", &own.git_memory_limit)?,
        instance_metadata_url: own.instance_metadata_url.clone(),
        ..ArtifactIsolation::default()
    })
}

fn size(key: &str, text: &str) -> Result<u64, AgentError> {
    let wrong = || AgentError::Flag(format!("client.artifact.{key}: {text:?} is not a size such as 100GB"));
    bytes(text).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zero_lifts_a_limit() {
        let own = Artifacts {
            decompression_file_count_limit: 0,
            decompression_size_limit: "0".into(),
            gcs_timeout: std::time::Duration::ZERO,
            ..Artifacts::default()
        };
        let limits = limits(&own).unwrap();
        assert_eq!((limits.unpacked_files, limits.unpacked_bytes), (u64::MAX, u64::MAX));
        assert_eq!(limits.gcs_ms, Some(u64::MAX));
    }
}
