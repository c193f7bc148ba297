//! A node with one sink, whose allocations have one task each.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use config::LogSink;
use eventually::eventually;
use model::{AllocId, EventKind, TaskEvent, TaskRunState, TaskState};
use shipping::{Machine, Shipper, Task};
use supervisor::log_writer::Rotation;
use supervisor::wire::LogSpec;
use tokio::task::JoinHandle;
use workdir::AllocDir;

pub(crate) const FILE_BYTES: u64 = 2_000;
/// The node reaches this host through a proxy, which is on loopback and has the same port.
pub(crate) const BEHIND_PROXY: &str = "logs.invalid";
pub(crate) const BEHIND_SOCKS: &str = "socks.invalid";

pub(crate) fn sink(protocol: &str, address: &str) -> LogSink {
    LogSink {
        protocol: protocol.into(),
        address: address.into(),
        meta_keys: vec!["team".into()],
        ..Default::default()
    }
}

pub(crate) fn alloc(number: usize) -> AllocId {
    format!("00000000-0000-0000-0000-{number:012}").parse().unwrap()
}

pub(crate) struct Node {
    pub(crate) shipper: Arc<Shipper>,
    /// Of each allocation's task.
    states: Vec<TaskState>,
    running: Option<JoinHandle<()>>,
    sink: LogSink,
    pub(crate) keeps_one_file: bool,
    dir: tempfile::TempDir,
}

impl Node {
    /// With one allocation, whose files can be written before [`Node::restart`] starts the agent.
    pub(crate) fn stopped(sink: LogSink) -> Node {
        let dir = tempfile::tempdir().unwrap();
        let shipper = Shipper::new(&[].into(), dir.path(), MACHINE).unwrap();
        let mut node = Node { shipper, states: Vec::new(), running: None, sink, keeps_one_file: false, dir };
        node.add_alloc();
        node
    }

    pub(crate) async fn start(sink: LogSink) -> Node {
        let mut node = Node::stopped(sink);
        node.restart().await;
        node
    }

    /// As after a crash.
    pub(crate) async fn restart(&mut self) {
        self.running.take().inspect(|running| running.abort());
        eventually("the shipper's end", async || Arc::strong_count(&self.shipper) == 1).await;
        let sinks = [(self.sink_name(), self.sink.clone())].into();
        self.shipper = Shipper::new(&sinks, self.dir.path(), MACHINE).unwrap();
        (0..self.states.len()).for_each(|number| self.announce(number));
        self.running = Some(tokio::spawn(self.shipper.clone().run()));
    }

    pub(crate) fn add_alloc(&mut self) -> usize {
        let number = self.states.len();
        self.states.push(TaskState::default());
        self.announce(number);
        number
    }

    pub(crate) fn logs(&self, number: usize) -> PathBuf {
        AllocDir::of(self.dir.path(), alloc(number)).task("task").logs
    }

    /// The first allocation's standard output.
    pub(crate) fn files(&self, max_files: u64, max_bytes: u64) -> Rotation {
        Rotation::resume(&LogSpec { dir: self.logs(0), max_files, max_bytes }, "task.stdout", None)
    }

    pub(crate) fn print(&self, number: usize, text: &str) {
        let logs = LogSpec { dir: self.logs(number), max_files: 1, max_bytes: u64::MAX / 4 };
        Rotation::resume(&logs, "task.stdout", None).write(text.as_bytes());
    }

    pub(crate) fn write_old_file(&self, number: usize, name: &str, text: &str, minutes_ago: u64) {
        let path = self.logs(number).join(name);
        std::fs::write(&path, text).unwrap();
        let time = SystemTime::now() - Duration::from_secs(60 * minutes_ago);
        std::fs::File::open(path).unwrap().set_modified(time).unwrap();
    }

    pub(crate) fn add_event(&mut self, text: &str, minutes_ago: i64) {
        let time_ns = runtime::Clock::system().now_ns() - minutes_ago * 60_000_000_000;
        self.states[0].push(TaskEvent::new(EventKind::Terminated, time_ns, text.to_owned()));
        self.shipper.note(alloc(0), "task", &self.states[0]);
    }

    pub(crate) async fn until_shipped(&self, number: usize) {
        eventually("all lines", async || self.shipper.has_shipped(alloc(number))).await;
    }

    /// Ends the tasks, and then the agent in an orderly way.
    pub(crate) async fn end(&mut self) {
        for (number, state) in self.states.iter_mut().enumerate() {
            state.state = TaskRunState::Dead;
            self.shipper.note(alloc(number), "task", state);
        }
        self.shipper.finish(eventually::TIMEOUT).await;
        let has_all = (0..self.states.len()).all(|number| self.shipper.has_shipped(alloc(number)));
        assert!(has_all, "lines are left: {:?}", self.trouble());
    }

    pub(crate) fn trouble(&self) -> String {
        self.shipper.trouble(Duration::ZERO).unwrap_or_default()
    }

    pub(crate) async fn until_trouble(&self, words: &str) {
        eventually(words, async || self.trouble().contains(words).then_some(()).ok_or(self.trouble())).await;
    }

    pub(crate) fn counted(&self, what: &str) -> u64 {
        let name = format!("nomad.client.logs.{what}");
        runtime::Metrics::global().counter(&name, &[("sink", &self.sink_name())]).total()
    }

    /// The nodes of one process share the metrics.
    fn sink_name(&self) -> String {
        self.dir.path().file_name().unwrap().to_string_lossy().into_owned()
    }

    fn announce(&self, number: usize) {
        let task = Task {
            alloc: alloc(number),
            name: "task".into(),
            root: AllocDir::of(self.dir.path(), alloc(number)),
            namespace: "default".into(),
            job: "job".into(),
            child_job: None,
            group: "group".into(),
            node: "node".into(),
            node_id: "id".into(),
            meta: [("team".into(), "a\"]b".into())].into(),
            file_bytes: FILE_BYTES,
            keeps_one_file: self.keeps_one_file,
        };
        task.root.make().unwrap();
        self.shipper.add(vec![(task, Some(&self.states[number]))]);
    }
}

const MACHINE: Machine = Machine {
    clock_correction: || 0,
    proxy_for: |url| match url.host_str()? {
        BEHIND_PROXY => Some(format!("http://user:p%40ss@127.0.0.1:{}", url.port()?)),
        BEHIND_SOCKS => Some("socks5://127.0.0.1:1".to_owned()),
        _ => None,
    },
};

pub(crate) fn numbered(lines: std::ops::Range<u64>) -> String {
    lines.map(|number| format!("line {number}\n")).collect()
}
