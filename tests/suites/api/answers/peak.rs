//! The most memory that a process has taken, without the pages of its program.

use std::fs;

/// The kernel loads and evicts a program's pages as it likes, so they could hide an excess or fake one.
pub(super) struct Peak {
    /// The process's folder in `/proc`.
    process: String,
    /// What its files took at the last look.
    files_kib: usize,
}

impl Peak {
    pub(super) fn of(process: String) -> Peak {
        Peak { process, files_kib: 0 }
    }

    /// The peak since the last call, or since the start of the process.
    pub(super) fn take_mib(&mut self) -> usize {
        let status = fs::read_to_string(format!("{}/status", self.process)).unwrap();
        let kib =
            |name| status.split(name).nth(1).unwrap().split_whitespace().next().unwrap().parse().unwrap();
        let (peak_kib, files_kib): (usize, usize) = (kib("VmHWM:"), kib("RssFile:"));
        // The kernel keeps only the peak of the sum, which may lie before an eviction.
        let of_files = files_kib.max(std::mem::replace(&mut self.files_kib, files_kib));
        fs::write(format!("{}/clear_refs", self.process), "5").unwrap();
        peak_kib.saturating_sub(of_files) >> 10
    }
}
