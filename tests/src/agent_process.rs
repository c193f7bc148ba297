//! The process of one agent under test. Every suite starts its agents through it.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};

/// Lines of its log that a failed test shows.
const LOG_TAIL: usize = 40;

/// A started agent. Dropping it kills the agent, but not its tasks.
pub struct AgentProcess {
    child: Child,
    log: PathBuf,
}

impl AgentProcess {
    /// Runs `program agent FLAGS -config CONFIG`, and appends both of its output streams to the file `log`.
    ///
    /// # Errors
    /// When the log cannot be opened or the program cannot be started.
    pub fn start(program: &mut Command, flags: &[&str], config: &Path, log: PathBuf) -> io::Result<Self> {
        let output = File::options().create(true).append(true).open(&log)?;
        program.arg("agent").args(flags).arg("-config").arg(config);
        let child = program.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output).spawn()?;
        Ok(AgentProcess { child, log })
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// The exit status, or `None` while the agent runs.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// Kills the agent as `kill -9` does, and waits for its end.
    ///
    /// # Errors
    /// When the process cannot be signalled.
    pub fn kill(&mut self) -> io::Result<()> {
        self.child.kill()?;
        self.child.wait().map(drop)
    }

    /// What the agent has printed so far.
    pub fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }
}

impl Drop for AgentProcess {
    fn drop(&mut self) {
        // A test that is ending can do nothing about a failure.
        let _ = self.kill();
    }
}

/// Keeps an agent from the Consul of the machine that runs the tests.
pub const FIND_NO_CONSUL: &str = "discovery { find_consul = false }\n";

/// Keeps an agent from the firewall of that machine, where a killed agent would leave its rules. Tests of the guard have
/// network namespaces of their own.
pub const WRITE_NO_RULES: &str = "client { guard_private_ports = false, allow_cloud_metadata = true }\n";

/// Writes [`WRITE_NO_RULES`] into a file in `dir`, and returns the flag that loads it. `None` for a program of an earlier
/// release, which writes none.
///
/// # Errors
/// When the file cannot be written.
pub fn write_no_rules(program: &Path, dir: &Path) -> io::Result<Option<String>> {
    let file = dir.join("write-no-rules.hcl");
    if !file.exists() {
        fs::write(&file, WRITE_NO_RULES)?;
    }
    let is_own = crate::program::find().is_ok_and(|own| own == program);
    Ok(is_own.then(|| format!("-config={}", file.display())))
}

/// Writes [`FIND_NO_CONSUL`] into a file in `dir`, and returns the flag that loads it. `None` for a program of an earlier
/// release, which would refuse the key.
///
/// # Errors
/// When the file cannot be written or the program cannot be started.
pub fn find_no_consul(program: &Path, dir: &Path) -> io::Result<Option<String>> {
    let file = dir.join("find-no-consul.hcl");
    if !file.exists() {
        fs::write(&file, FIND_NO_CONSUL)?;
    }
    let knows_key = crate::program::find().is_ok_and(|own| own == program) || {
        let said = Command::new(program).args(["config", "validate"]).arg(&file).output()?.stderr;
        !String::from_utf8_lossy(&said).contains("unexpected key")
    };
    Ok(knows_key.then(|| format!("-config={}", file.display())))
}

/// The last lines of a log.
pub fn tail(log: &str) -> String {
    let lines: Vec<_> = log.lines().collect();
    lines[lines.len().saturating_sub(LOG_TAIL)..].join("\n")
}
