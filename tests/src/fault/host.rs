//! Disk and clock faults through a preloaded library. Control files make a process's disk hang, slow down, fail or fill
//! up, and shift its clock. `tests/compose/hang-syncs` uses the same library.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::ensure;

const SOURCE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/fault/host.c");

/// A disk fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disk {
    /// Syncs never return.
    Hangs,
    /// Each sync takes this much longer.
    IsSlow(Duration),
    /// Every sync fails.
    Fails,
    /// Files cannot grow.
    IsFull,
    /// Even overwrites fail, as on a full btrfs or ZFS.
    IsFullAndCopies,
}

/// The compiled library.
#[derive(Debug, Clone)]
pub struct BadHosts {
    library: PathBuf,
    dir: PathBuf,
}

impl BadHosts {
    /// Compiles the library into `dir`, which also holds the control files.
    ///
    /// # Errors
    /// If the C compiler `cc` is missing.
    pub fn build(dir: &Path) -> anyhow::Result<BadHosts> {
        let library = dir.join("host.so");
        let compiled = Command::new("cc")
            .args(["-shared", "-fPIC", "-O1", "-o"])
            .arg(&library)
            .args([SOURCE, "-ldl"])
            .output()?;
        ensure!(compiled.status.success(), "{}", String::from_utf8_lossy(&compiled.stderr));
        Ok(BadHosts { library, dir: dir.to_owned() })
    }

    fn control(&self, name: &str, what: &str) -> PathBuf {
        self.dir.join(format!("{name}.{what}"))
    }

    /// The environment variables for the process with this name.
    pub fn environment(&self, name: &str) -> [(&'static str, String); 3] {
        let text = |path: &Path| path.display().to_string();
        [
            ("LD_PRELOAD", text(&self.library)),
            ("DROVER_CHAOS_DISK", text(&self.control(name, "disk"))),
            ("DROVER_CHAOS_CLOCK", text(&self.control(name, "clock"))),
        ]
    }

    /// Starts a disk fault for the named process.
    ///
    /// # Errors
    /// When the control file cannot be written.
    pub fn disk(&self, name: &str, disk: Disk) -> anyhow::Result<()> {
        let text = match disk {
            Disk::Hangs => "hang".to_owned(),
            Disk::IsSlow(by) => format!("slow {}", by.as_millis()),
            Disk::Fails => "fail".to_owned(),
            Disk::IsFull => "full".to_owned(),
            Disk::IsFullAndCopies => "full copying".to_owned(),
        };
        put(&self.control(name, "disk"), &text)
    }

    /// Shifts the named process's clock by `wrong_by` seconds.
    ///
    /// # Errors
    /// As [`BadHosts::disk`].
    pub fn clock(&self, name: &str, wrong_by: i64) -> anyhow::Result<()> {
        put(&self.control(name, "clock"), &wrong_by.to_string())
    }

    /// Ends the named process's disk and clock faults.
    ///
    /// # Errors
    /// When a control file cannot be removed.
    pub fn heal(&self, name: &str) -> anyhow::Result<()> {
        for what in ["disk", "clock"] {
            match fs::remove_file(self.control(name, what)) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
                _ => {}
            }
        }
        Ok(())
    }
}

/// Writes a control file atomically.
fn put(path: &Path, text: &str) -> anyhow::Result<()> {
    let fresh = path.with_extension("new");
    fs::write(&fresh, text)?;
    Ok(fs::rename(fresh, path)?)
}
