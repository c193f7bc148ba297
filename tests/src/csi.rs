//! The other side of the program `csi-plugin`: its jobs, its faults, and the calls that it has logged.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use nix::mount::{MsFlags, mount, umount};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::job::raw_exec;

/// The calls that bring a volume to a task, in their order.
pub const UP: [&str; 3] = ["Attach", "Stage", "Publish"];
/// The calls that take it away.
pub const DOWN: [&str; 3] = ["Unpublish", "Unstage", "Detach"];

/// The directory that the plugin's instances share.
pub struct Storage {
    pub dir: PathBuf,
    pub program: PathBuf,
}

/// One line of a volume's log.
#[derive(Debug, Clone, Deserialize)]
pub struct Call {
    pub call: String,
    pub node: String,
    /// `ok`, `fail`, `hang` or `stall`.
    pub outcome: String,
    /// The rules of the specification that the caller has broken.
    pub broken: Vec<String>,
    pub request: String,
    /// Microseconds since 1970.
    pub began_us: i64,
    pub ended_us: i64,
}

/// True if this process may make bind mounts, which the plugin needs.
pub fn may_mount() -> bool {
    let (Ok(dir), no_text) = (tempfile::tempdir(), None::<&str>) else { return false };
    mount(Some(dir.path()), dir.path(), no_text, MsFlags::MS_BIND, no_text)
        .and_then(|()| umount(dir.path()))
        .is_ok()
}

impl Storage {
    /// Makes the directory below `parent`.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn new(parent: &Path, program: &Path) -> io::Result<Storage> {
        let dir = parent.canonicalize()?.join("storage");
        fs::create_dir_all(dir.join("faults"))?;
        Ok(Storage { dir, program: program.canonicalize()? })
    }

    /// A body that registers the plugin under `raw_exec`, as a system job. Each instance goes by its node's name.
    pub fn plugin_job(&self, id: &str, kind: &str) -> Value {
        let args = [&*self.dir.to_string_lossy(), "${node.unique.name}"];
        let mut body = raw_exec(id, "system", 1, &self.program.to_string_lossy(), &args);
        let group = &mut body["Job"]["TaskGroups"][0];
        group["RestartPolicy"] =
            json!({ "Attempts": 1000, "Delay": 50_000_000, "Interval": 600_000_000_000_i64, "Mode": "fail" });
        group["Tasks"][0]["Resources"]["MemoryMB"] = json!(100);
        group["Tasks"][0]["CSIPluginConfig"] = json!({ "ID": id, "Type": kind });
        body
    }

    /// From now on the call does this for the volume: `fail CODE`, `hang`, `stall`, or with an empty text its work.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn set_fault(&self, call: &str, volume: &str, fault: &str) -> io::Result<()> {
        // The plugin would take a file that is still empty for the end of the fault.
        let next = self.dir.join(format!("faults/next.{call}.{volume}"));
        fs::write(&next, fault)?;
        fs::rename(next, self.dir.join(format!("faults/{call}.{volume}")))
    }

    pub fn calls(&self, volume: &str) -> Vec<Call> {
        let log = fs::read_to_string(self.dir.join("calls").join(volume)).unwrap_or_default();
        // The last line may be incomplete.
        log.lines().map_while(|line| serde_json::from_str(line).ok()).collect()
    }

    /// The successful calls of [`UP`] and [`DOWN`].
    pub fn steps(&self, volume: &str) -> Vec<Call> {
        let is_step =
            |call: &Call| call.outcome == "ok" && UP.iter().chain(&DOWN).any(|step| *step == call.call);
        self.calls(volume).into_iter().filter(is_step).collect()
    }

    /// True if the plugin has the volume attached to a node.
    pub fn is_attached(&self, volume: &str) -> bool {
        let state = fs::read(self.dir.join("state").join(volume)).unwrap_or_default();
        serde_json::from_slice::<Value>(&state).is_ok_and(|state| state["attached"] != json!([]))
    }

    /// The directory with the volume's files.
    pub fn data(&self, volume: &str) -> PathBuf {
        self.dir.join("data").join(volume)
    }
}

/// A volume's definition, for the body of a creation or a registration.
pub fn volume(id: &str, plugin: &str, access_mode: &str) -> Value {
    let capability = json!({ "AccessMode": access_mode, "AttachmentMode": "file-system" });
    json!({ "ID": id, "Name": id, "PluginID": plugin, "RequestedCapabilities": [capability] })
}

/// A body that registers a service whose `exec` task has the volume at `/data`, runs the script and stays.
pub fn user_job(id: &str, source: &str, access_mode: &str, script: &str) -> Value {
    let script = format!("{script}; exec sleep 600");
    let mut body = raw_exec(id, "service", 1, "/bin/sh", &["-c", &script]);
    let group = &mut body["Job"]["TaskGroups"][0];
    group["Volumes"] = json!({ "v": { "Name": "v", "Type": "csi", "Source": source, "AccessMode": access_mode, "AttachmentMode": "file-system" } });
    group["Update"] = json!({ "MaxParallel": 0 });
    let task = &mut group["Tasks"][0];
    (task["Driver"], task["KillSignal"]) = (json!("exec"), json!("SIGKILL"));
    task["Resources"]["MemoryMB"] = json!(32);
    task["VolumeMounts"] = json!([{ "Volume": "v", "Destination": "/data" }]);
    body
}
