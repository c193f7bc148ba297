//! The task handle of a supervised process. It keeps a connection to the supervisor until it is dropped.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use nix::sys::signal::Signal;
use supervisor::ExitResult;
use supervisor::cgroups::Cgroups;
use supervisor::files::{self, ExitRecord, SOCKET, StartRecord};
use supervisor::wire::{LINE_MAX, Request, State};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Lines, Take};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::{HandleError, TaskConfig, TaskHandle};

/// Requests that wait for a connection.
const REQUESTS_MAX: usize = 32;
/// Pause between attempts to reach a supervisor that holds its lock.
const RECONNECT_PAUSE: Duration = Duration::from_millis(10);
/// How long a supervisor may take to open its socket after taking the lock.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(15);
/// How long to wait for the first state of a new task.
const STATE_TIMEOUT: Duration = Duration::from_secs(15);
/// The connection is reopened after this many lines, which bounds the input from a broken peer.
const LINES_MAX: u64 = 64;

pub(super) struct SupervisedTask {
    generation: u64,
    pid: Option<i32>,
    groups: Cgroups,
    exit: watch::Receiver<Option<ExitRecord>>,
    requests: mpsc::Sender<Request>,
}

impl SupervisedTask {
    /// Creates a handle for a task whose supervisor is alive.
    pub(super) fn attach(task: &TaskConfig, start: StartRecord) -> Arc<Self> {
        let (exit_sender, exit) = watch::channel(None);
        let (requests, waiting) = mpsc::channel(REQUESTS_MAX);
        let generation = start.generation;
        let attendant =
            SupervisorLink { dir: task.dirs.control.clone(), generation, exit: exit_sender, last: None };
        runtime::task::spawn(runtime::task::vital("task-exit", attendant.run(waiting)));
        Arc::new(SupervisedTask {
            generation,
            pid: start.task.map(|task| task.pid),
            groups: start.groups,
            exit,
            requests,
        })
    }

    /// Creates a handle for a task that has exited.
    pub(super) fn ended(_task: &TaskConfig, exit: &ExitRecord) -> Arc<Self> {
        let mut exit = exit.clone();
        if let Some(error) = exit.start_error.take() {
            exit.result = ExitResult { exit_code: 1, message: error, ..ExitResult::default() };
        }
        let (_, receiver) = watch::channel(Some(exit.clone()));
        let (requests, _) = mpsc::channel(1);
        Arc::new(SupervisedTask {
            generation: exit.generation,
            pid: None,
            groups: Cgroups::default(),
            exit: receiver,
            requests,
        })
    }

    /// Creates a handle for a task whose supervisor died without an exit record.
    pub(super) fn vanished(task: &TaskConfig, generation: u64) -> Arc<Self> {
        Self::ended(task, &lost(generation))
    }

    /// Waits for the result of a new start and returns its error, if any.
    pub(super) async fn start_error(&self) -> Option<String> {
        // The start record names a process, or the exit record follows at once.
        if self.pid.is_some() {
            return None;
        }
        let mut exit = self.exit.clone();
        let news = timeout(STATE_TIMEOUT, exit.wait_for(Option::is_some)).await;
        let record = news.ok()?.ok()?.clone()?;
        let error = record.start_error?;
        let _ = self.requests.send(Request::Acknowledge { generation: self.generation }).await;
        Some(error)
    }

    async fn request(&self, request: Request) -> Result<(), HandleError> {
        let sent = self.requests.send_timeout(request, Duration::from_secs(5)).await;
        // A closed channel belongs to a task that has ended: there is nothing to signal or stop.
        match sent {
            Ok(()) | Err(mpsc::error::SendTimeoutError::Closed(_)) => Ok(()),
            Err(mpsc::error::SendTimeoutError::Timeout(_)) => {
                Err(HandleError("the task's supervisor does not answer".to_owned()))
            }
        }
    }
}

fn lost(generation: u64) -> ExitRecord {
    let message = "the task's supervisor was lost".to_owned();
    let result = ExitResult { exit_code: 137, signal: 9, message, ..ExitResult::default() };
    ExitRecord { generation, result, ..ExitRecord::default() }
}

impl TaskHandle for SupervisedTask {
    fn wait(&self) -> BoxFuture<'_, ExitResult> {
        let mut exit = self.exit.clone();
        async move {
            let ended = exit.wait_for(Option::is_some).await.ok().and_then(|exit| exit.clone());
            ended.unwrap_or_else(|| lost(self.generation)).result
        }
        .boxed()
    }

    fn signal(&self, signal: i32) -> BoxFuture<'_, Result<(), HandleError>> {
        self.request(Request::Signal { signal }).boxed()
    }

    fn stop(&self, signal: Option<i32>, timeout_ms: u64) -> BoxFuture<'_, Result<(), HandleError>> {
        let signal = signal.unwrap_or(Signal::SIGINT as i32);
        self.request(Request::Stop { signal, timeout_ms }).boxed()
    }

    fn bind(&self, cores: Vec<u16>) -> BoxFuture<'_, Result<(), HandleError>> {
        self.request(Request::Bind { cores }).boxed()
    }

    fn acknowledge(&self) -> BoxFuture<'_, ()> {
        self.request(Request::Acknowledge { generation: self.generation }).map(drop).boxed()
    }

    fn oom_kills(&self) -> u64 {
        self.groups.oom_kills()
    }

    fn pid(&self) -> Option<i32> {
        self.pid
    }
}

/// Keeps up the connection to one supervisor.
struct SupervisorLink {
    dir: PathBuf,
    generation: u64,
    exit: watch::Sender<Option<ExitRecord>>,
    /// The last stop or acknowledgement, resent after reconnecting. A busy supervisor may not accept a connection until
    /// it is already closed.
    last: Option<Request>,
}

enum Ended {
    Disconnected,
    /// The handle was dropped and no request is pending.
    Finished,
}

impl SupervisorLink {
    async fn run(mut self, mut requests: mpsc::Receiver<Request>) {
        loop {
            if let Ok((lines, writer)) = connect(&self.dir).await
                && matches!(self.serve_connection(lines, writer, &mut requests).await, Ended::Finished)
            {
                return;
            }
            if !files::held(&self.dir).unwrap_or(false) {
                break;
            }
            sleep(RECONNECT_PAUSE).await;
        }
        // The lock is free, so the supervisor's records are final.
        let record =
            files::read_exit(&self.dir).ok().flatten().filter(|exit| exit.generation == self.generation);
        let record = record.unwrap_or_else(|| {
            if let Ok(Some(start)) = files::read_start(&self.dir) {
                super::orphan::end_remains(&start);
            }
            lost(self.generation)
        });
        self.tell(record);
    }

    fn tell(&self, mut record: ExitRecord) {
        if let Some(error) = &record.start_error {
            record.result = ExitResult { exit_code: 1, message: error.clone(), ..ExitResult::default() };
        }
        self.exit.send_if_modified(|exit| {
            let first = exit.is_none();
            if first {
                *exit = Some(record);
            }
            first
        });
    }

    async fn serve_connection(
        &mut self,
        mut lines: Reader,
        mut writer: OwnedWriteHalf,
        requests: &mut mpsc::Receiver<Request>,
    ) -> Ended {
        if let Some(last) = &self.last
            && send(&mut writer, last).await.is_err()
        {
            return Ended::Disconnected;
        }
        loop {
            // The supervisor ends when it has read the acknowledgement, and the connection with it.
            let acknowledged = matches!(self.last, Some(Request::Acknowledge { .. }));
            tokio::select! {
                line = lines.next_line() => match line.ok().flatten().map(|line| serde_json::from_str::<State>(&line)) {
                    Some(Ok(state)) => {
                        if let Some(exit) = state.exit.filter(|exit| exit.generation == self.generation) {
                            self.tell(exit);
                            // The supervisor ignores an acknowledgement that arrives before the exit.
                            if let Some(last) = self.last.as_ref().filter(|_| acknowledged)
                                && send(&mut writer, last).await.is_err()
                            {
                                return Ended::Disconnected;
                            }
                        }
                    }
                    Some(Err(_)) | None => return Ended::Disconnected,
                },
                request = requests.recv(), if !acknowledged => {
                    let Some(request) = request else { return Ended::Finished };
                    if matches!(request, Request::Stop { .. } | Request::Acknowledge { .. }) {
                        self.last = Some(request.clone());
                    }
                    if send(&mut writer, &request).await.is_err() {
                        return Ended::Disconnected;
                    }
                }
            }
        }
    }
}

type Reader = Lines<BufReader<Take<OwnedReadHalf>>>;

#[expect(clippy::disallowed_methods, reason = "no task reaches the control directory")]
async fn connect(dir: &Path) -> std::io::Result<(Reader, OwnedWriteHalf)> {
    // Go through the directory's descriptor, because the full path may exceed the socket path limit.
    let opened = std::fs::File::open(dir)?;
    let path = format!("/proc/self/fd/{}/{SOCKET}", std::os::fd::AsRawFd::as_raw_fd(&opened));
    let stream = UnixStream::connect(path).await?;
    let (reader, writer) = stream.into_split();
    Ok((BufReader::new(reader.take(LINE_MAX as u64 * LINES_MAX)).lines(), writer))
}

async fn send(writer: &mut OwnedWriteHalf, request: &Request) -> std::io::Result<()> {
    let mut line = serde_json::to_vec(request)?;
    line.push(b'\n');
    writer.write_all(&line).await
}

/// Contacts the supervisor that holds the lock. Returns its start record if it has this generation or a later one; an
/// older supervisor is released. `None` if the lock became free or the socket did not respond.
pub(super) async fn settle(dir: &Path, generation: u64) -> Option<StartRecord> {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    while Instant::now() < deadline {
        match connect(dir).await {
            Ok((mut lines, mut writer)) => {
                let line = timeout(Duration::from_secs(5), lines.next_line()).await.ok()?.ok().flatten();
                let state = line.and_then(|line| serde_json::from_str::<State>(&line).ok());
                if let Some(state) = state {
                    if state.start.generation >= generation {
                        return Some(state.start);
                    }
                    let generation = state.start.generation;
                    let _ = send(&mut writer, &Request::Acknowledge { generation }).await;
                }
            }
            Err(_) if !files::held(dir).unwrap_or(false) => return None,
            Err(_) => {}
        }
        sleep(RECONNECT_PAUSE).await;
    }
    None
}
