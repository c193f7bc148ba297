//! A cluster of one server and some client agents, and what an operator does with it.

mod command;
mod jobs;
mod nodes;

use serde_json::Value;
use tests::cluster::{Cluster, Setup, Times};

/// Agent 0 is the server, and the client agents have the numbers from 1.
pub(crate) struct Site {
    pub(crate) cluster: Cluster,
}

impl Site {
    /// A cluster that does not give up a node which a loaded machine has delayed.
    pub(crate) async fn start(nodes: usize) -> Site {
        Site::start_with(nodes, "").await
    }

    /// The same with further lines in the `server` block.
    pub(crate) async fn start_with(nodes: usize, server_lines: &str) -> Site {
        Site::of(nodes, &Setup { server_lines: server_lines.to_owned(), ..Setup::default() }).await
    }

    /// A cluster that misses a silent node after six seconds.
    pub(crate) async fn watchful(nodes: usize) -> Site {
        Site::of(nodes, &Setup { times: Times::WATCHFUL, ..Setup::default() }).await
    }

    /// A server with access control and no node. The requests of this type carry a management token.
    pub(crate) async fn with_acls() -> Site {
        let mut cluster = Cluster::prepare(tests::bin(), &std::env::temp_dir(), 1).unwrap();
        cluster.restart_with(0, "acl { enabled = true }").await.unwrap();
        cluster.bootstrap_acls().await.unwrap();
        Site { cluster }
    }

    async fn of(nodes: usize, setup: &Setup) -> Site {
        let cluster = Cluster::start_with(tests::bin(), &std::env::temp_dir(), 1, nodes, setup).await;
        Site { cluster: cluster.unwrap() }
    }

    pub(crate) async fn get(&self, path: &str) -> Value {
        self.cluster.get(0, path).await.unwrap()
    }

    pub(crate) async fn list(&self, path: &str) -> Vec<Value> {
        items(self.get(path).await)
    }

    pub(crate) async fn put(&self, path: &str, body: Value) -> Value {
        self.cluster.put(0, path, &body).await.unwrap()
    }

    /// Runs a command line, whose words are separated by single blanks, in the cluster's directory. Returns the exit
    /// status and both outputs.
    pub(crate) async fn command(&self, line: &str) -> (i32, String) {
        let (exit, out, err) = self.begin(line).end().await;
        (exit, out + &err)
    }

    /// Asserts a command line's exit status and that its output contains `part`.
    pub(crate) async fn prints(&self, line: &str, status: i32, part: &str) {
        let (exit, text) = self.command(line).await;
        assert!(exit == status && text.contains(part), "{line} ends with {exit}, not with {part:?}:\n{text}");
    }

    /// The path of a file that tests and tasks share.
    pub(crate) fn file(&self, name: &str) -> String {
        self.cluster.dir().join(name).display().to_string()
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        std::fs::write(self.file(name), text).unwrap();
    }

    /// The words that tasks have written to a file.
    pub(crate) fn words(&self, name: &str) -> Vec<String> {
        let text = std::fs::read_to_string(self.file(name)).unwrap_or_default();
        text.split_whitespace().map(str::to_owned).collect()
    }
}

/// The items of a list, which some routes give as null if it is empty.
fn items(list: Value) -> Vec<Value> {
    match list {
        Value::Array(items) => items,
        Value::Null => Vec::new(),
        other => panic!("not a list: {other}"),
    }
}
