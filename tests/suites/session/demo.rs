//! Runs `drover demo` as a child process, stopped on drop.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tempfile::TempDir;
use tests::eventually::{TIMEOUT, eventually};

use super::mask::Masks;

const PAUSE: Duration = Duration::from_millis(20);
/// The last text that the demo prints once it is ready.
const READY: &str = "The web interface: ";

/// A demonstration that runs.
pub(crate) struct Demo {
    child: Child,
    dir: TempDir,
    said: Arc<Mutex<Vec<String>>>,
}

impl Demo {
    /// Starts the demo and waits until it is ready.
    pub(crate) async fn start(masks: &mut Masks) -> Demo {
        let dir = tempfile::Builder::new().prefix("drover-session-").tempdir().unwrap();
        masks.word(tests::bin().to_str().unwrap(), "drover");
        let mut command = Command::new(tests::bin());
        command.arg("demo").env("TMPDIR", dir.path()).stdin(Stdio::null());
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::inherit()).spawn().unwrap();
        let said = Arc::new(Mutex::new(Vec::new()));
        let (into, out) = (said.clone(), child.stdout.take().unwrap());
        std::thread::spawn(move || {
            for line in BufReader::new(out).lines().map_while(Result::ok) {
                into.lock().unwrap().push(line);
            }
        });
        let demo = Demo { child, dir, said };
        eventually("a demonstration that runs", || async {
            let said = demo.said.lock().unwrap();
            if said.iter().any(|line| line.contains(READY)) { Ok(()) } else { Err(said.join("\n")) }
        })
        .await;
        let below = demo.word("client agents in ").unwrap();
        masks.word(&below, "<directory>");
        demo
    }

    /// The word that follows another text.
    fn word(&self, before: &str) -> Option<String> {
        let said = self.said.lock().unwrap();
        let rest = said.iter().find_map(|line| line.split_once(before))?.1;
        rest.split(' ').next().map(str::to_owned)
    }

    /// URL of one of its servers.
    pub(crate) fn address(&self) -> String {
        self.word(READY).unwrap().trim_end_matches("/ui").to_owned()
    }

    /// The demo's output without its news of later changes, which vary between runs.
    pub(crate) fn said(&self) -> String {
        let said = self.said.lock().unwrap();
        said.iter().filter(|line| !line.starts_with("--> ")).cloned().collect::<Vec<_>>().join("\n")
    }

    /// Sends Ctrl-C, waits for the exit, checks that nothing is left and returns the final output.
    pub(crate) fn end(mut self) -> String {
        let before = self.said().len();
        self.signal("-INT");
        let deadline = Instant::now() + TIMEOUT;
        let status = loop {
            match self.child.try_wait().unwrap() {
                Some(status) => break status,
                None => assert!(Instant::now() < deadline, "the demonstration does not end"),
            }
            std::thread::sleep(PAUSE);
        };
        assert!(status.success(), "the demonstration ended with {status}");
        let left: Vec<_> = std::fs::read_dir(self.dir.path()).unwrap().collect();
        assert!(left.is_empty(), "the demonstration left {left:?}");
        self.said()[before..].trim_start().to_owned()
    }

    fn signal(&self, signal: &str) {
        // The process may have exited already.
        let _ended = Command::new("kill").args([signal, &self.child.id().to_string()]).status();
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            // The demo stops its own tasks and agents. It is killed only if it hangs.
            self.signal("-TERM");
            let deadline = Instant::now() + TIMEOUT;
            while matches!(self.child.try_wait(), Ok(None)) && Instant::now() < deadline {
                std::thread::sleep(PAUSE);
            }
            let _ended = self.child.kill();
        }
    }
}
