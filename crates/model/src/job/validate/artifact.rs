//! Validates artifacts. `artifact/src/checksum.rs` computes the checksums that are accepted here.

use super::Faults;
use super::task_blocks::escapes;
use crate::job::Artifact;

/// Artifact checksum types and their lengths in bytes.
const CHECKSUMS: [(&str, usize); 4] = [("md5", 16), ("sha1", 20), ("sha256", 32), ("sha512", 64)];
const ARCHIVE_ENDINGS: [&str; 10] = ["tar", "zip", "gz", "tgz", "bz2", "tbz2", "xz", "txz", "zst", "tzst"];

impl Artifact {
    pub(super) fn faults(&self) -> Faults {
        let mut faults = Faults::default();
        if self.getter_source.is_empty() {
            faults.add("source must be specified");
        }
        let mode = self.getter_mode.as_deref().unwrap_or_default();
        if !["any", "file", "dir"].contains(&mode) {
            faults.add(format!("invalid artifact mode \"{mode}\"; must be one of: any, file, dir"));
        }
        if mode == "dir" && self.is_plain_http() {
            faults.add(
                "mode = \"dir\" needs an archive, because HTTP cannot list a directory; leave mode out for a single \
                 file, or begin the source with git:: or s3::",
            );
        }
        if self.relative_dest.as_deref().is_some_and(escapes) {
            faults.add("destination escapes allocation directory");
        }
        faults.extend(self.getter_options.get("checksum").and_then(|sum| checksum_fault(sum)));
        faults
    }

    /// False if it may be an archive. The node judges those.
    fn is_plain_http(&self) -> bool {
        let source = self.getter_source.to_ascii_lowercase();
        let may_be_archive = self.getter_options.contains_key("archive")
            || ["${", "%", "archive="].iter().any(|sign| source.contains(sign))
            || source.split(['.', '/', '?', '#', ' ']).any(|word| ARCHIVE_ENDINGS.contains(&word));
        (source.starts_with("http://") || source.starts_with("https://")) && !may_be_archive
    }
}

/// Validates a `type:hex` checksum, unless it is interpolated on the node or is the address of a list.
fn checksum_fault(sum: &str) -> Option<String> {
    if sum.is_empty() {
        return Some("checksum value cannot be empty".to_owned());
    }
    if sum.contains("${") || sum.strip_prefix("file:").is_some_and(|list| list.contains("://")) {
        return None;
    }
    let Some((kind, digits)) = sum.split_once(':') else {
        return Some(format!("checksum must be given as \"type:value\"; got \"{sum}\""));
    };
    let Some((_, size)) = CHECKSUMS.iter().find(|(name, _)| *name == kind) else {
        return Some(format!("unsupported checksum type: {kind}"));
    };
    if let Some(odd) = digits.chars().find(|digit| !digit.is_ascii_hexdigit()) {
        let number = u32::from(odd);
        return Some(format!("invalid checksum: encoding/hex: invalid byte: U+{number:04X} '{odd}'"));
    }
    if digits.len() % 2 != 0 {
        return Some("invalid checksum: encoding/hex: odd length hex string".to_owned());
    }
    (digits.len() != size * 2).then(|| format!("invalid {kind} checksum: {sum}"))
}
