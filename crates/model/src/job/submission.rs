//! The source text of a job, stored with each version.

use crate::wire::{Dict, wire};

/// Default for `job_max_source_size`, in bytes.
pub const SOURCE_MAX: usize = 1_000_000;

wire! {
    /// The file from which a version of a job was made. The servers keep it for people to read, and never parse it.
    JobSubmission {
        /// The syntax of the source: `hcl2` or `json`.
        "Format" format: String,
        "JobID" job_id: String,
        "JobModifyIndex" job_modify_index: u64,
        "Namespace" namespace: String,
        /// The text of the file.
        "Source" source: String,
        /// The variables that were given with `-var`.
        "VariableFlags" variable_flags: Dict,
        /// The contents of the files that were given with `-var-file`.
        "Variables" variables: String,
        /// The version of the job.
        "Version" version: u64,
    }
}

/// Formats a size with decimal units, with one decimal place below ten.
pub fn human_size(bytes: usize) -> String {
    let (mut size, mut unit) = (bytes as f64, "B");
    for larger in ["kB", "MB", "GB"] {
        if size < 1000.0 {
            break;
        }
        (size, unit) = (size / 1000.0, larger);
    }
    let tenths = (size * 10.0).round() / 10.0;
    if unit == "B" || tenths >= 10.0 { format!("{tenths:.0} {unit}") } else { format!("{tenths:.1} {unit}") }
}
