//! A command that runs beside its test.

use std::fs::File;
use std::process::Stdio;

use tempfile::NamedTempFile;
use tests::eventually::{TIMEOUT, eventually};
use tokio::process::{Child, Command};

use super::Site;

pub(crate) struct Begun {
    line: String,
    child: Child,
    out: NamedTempFile,
    err: NamedTempFile,
}

impl Site {
    /// Starts a command line, whose words are separated by single blanks, in the cluster's directory.
    pub(crate) fn begin(&self, line: &str) -> Begun {
        let [out, err] = [(); 2].map(|()| NamedTempFile::new_in(self.cluster.dir()).unwrap());
        let mut command = Command::new(tests::bin());
        command.args(line.split(' ')).env("NOMAD_ADDR", self.cluster.address(0));
        command.current_dir(self.cluster.dir()).stdin(Stdio::null()).kill_on_drop(true);
        command.stdout(File::create(&out).unwrap()).stderr(File::create(&err).unwrap());
        Begun { line: line.to_owned(), child: command.spawn().unwrap(), out, err }
    }
}

impl Begun {
    /// Waits until standard error contains `part`.
    pub(crate) async fn await_error(&self, part: &str) {
        eventually(&format!("{part:?} on standard error"), || async {
            let text = read(&self.err);
            if text.contains(part) { Ok(()) } else { Err(text) }
        })
        .await;
    }

    /// Waits for the exit status, standard output and standard error.
    pub(crate) async fn end(mut self) -> (i32, String, String) {
        let status = tokio::time::timeout(TIMEOUT, self.child.wait()).await;
        let status =
            status.unwrap_or_else(|_| panic!("{} does not end:\n{}", self.line, read(&self.err))).unwrap();
        (status.code().unwrap(), read(&self.out), read(&self.err))
    }
}

fn read(file: &NamedTempFile) -> String {
    std::fs::read_to_string(file).unwrap()
}
