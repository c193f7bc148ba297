//! A node with one task, and a receiver of syslog.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use eventually::eventually;
use model::AllocId;
use parking_lot::Mutex;
use shipping::{Shipper, Task};
use supervisor::log_writer::Rotation;
use supervisor::wire::LogSpec;
use tokio::io::AsyncReadExt;
use tokio::task::JoinHandle;
use workdir::AllocDir;

pub(crate) struct Node {
    pub(crate) shipper: Arc<Shipper>,
    pub(crate) alloc: AllocId,
    running: JoinHandle<()>,
    sink: config::LogSink,
    dir: Arc<tempfile::TempDir>,
}

impl Node {
    pub(crate) fn start(protocol: &str, address: &str) -> Node {
        let sink = config::LogSink {
            protocol: protocol.into(),
            address: address.into(),
            meta_keys: vec!["team".into()],
            ..Default::default()
        };
        Node::on(Arc::new(tempfile::tempdir().unwrap()), sink)
    }

    fn on(dir: Arc<tempfile::TempDir>, sink: config::LogSink) -> Node {
        let (alloc, shipper) =
            (AllocId::NIL, Shipper::new(&[("one".into(), sink.clone())].into(), dir.path(), || 0).unwrap());
        let [name, namespace, job, group, node, node_id] =
            ["task", "default", "job", "group", "node", "id"].map(String::from);
        let (root, meta) = (AllocDir::of(dir.path(), alloc), [("team".into(), "a\"]b".into())].into());
        root.make().unwrap();
        shipper.add(Task {
            alloc,
            name,
            root,
            namespace,
            job,
            group,
            node,
            node_id,
            meta,
            file_bytes: 2_000,
        });
        Node { running: tokio::spawn(shipper.clone().run()), shipper, alloc, sink, dir }
    }

    pub(crate) async fn restart(&mut self) {
        self.running.abort();
        eventually("the shipper's end", async || Arc::strong_count(&self.shipper) == 1).await;
        *self = Node::on(self.dir.clone(), self.sink.clone());
    }

    pub(crate) fn files(&self, max_files: u64, max_bytes: u64) -> Rotation {
        let dir = AllocDir::of(self.dir.path(), self.alloc).task("task").logs;
        Rotation::resume(&LogSpec { dir, max_files, max_bytes }, "task.stdout", None)
    }

    pub(crate) async fn end(&self) {
        self.shipper.note(self.alloc, "task", false, &[]);
        eventually("all lines", async || self.shipper.has_shipped(self.alloc)).await;
    }
}

pub(crate) struct Syslog {
    pub(crate) address: String,
    /// It then ends in the middle of each batch.
    pub(crate) is_away: AtomicBool,
    /// The head and the text of each.
    pub(crate) messages: Mutex<Vec<(String, String)>>,
}

impl Syslog {
    pub(crate) async fn start() -> Arc<Syslog> {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("tcp://{}", listener.local_addr().unwrap());
        let sink = Arc::new(Syslog { address, is_away: false.into(), messages: Mutex::default() });
        let own = sink.clone();
        tokio::spawn(async move {
            loop {
                let (mut stream, mut text) = (listener.accept().await.unwrap().0, String::new());
                let limit = if own.is_away.load(Relaxed) { 10 } else { u64::MAX };
                let _ = (&mut stream).take(limit).read_to_string(&mut text).await;
                let mut rest = &*text;
                while let Some((message, after)) = rest
                    .split_once(' ')
                    .and_then(|(length, rest)| rest.split_at_checked(length.parse().unwrap()))
                {
                    let (head, text) = message.split_once("\"] ").unwrap();
                    own.messages.lock().push((head.to_owned(), text.to_owned()));
                    rest = after;
                }
            }
        });
        sink
    }
}
