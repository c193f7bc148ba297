//! The supervisor's socket: reports the task's state and accepts signal, stop and acknowledge requests.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill, killpg};
use nix::unistd::Pid;
use parking_lot::{Condvar, Mutex};
use workdir::Dir;

use super::cores;
use super::files::{ExitRecord, SOCKET, StartRecord};
use super::wire::{LINE_MAX, Request, State};

/// Most connections at a time; an agent needs one.
const CONNECTIONS_MAX: usize = 16;
/// A peer that does not read is dropped after this long.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// State shared by the supervisor's threads.
pub(super) struct Shared {
    inner: Mutex<Inner>,
    /// See [`super::wire::Spec::monitor`].
    monitor: Option<PathBuf>,
    changed: Condvar,
}

struct Inner {
    start: StartRecord,
    exit: Option<ExitRecord>,
    acknowledged: bool,
    /// The task has had its kill signal. A new agent asks again, and many programs take a second one for "end at once".
    is_stopping: bool,
    /// The main process's pid until it is reaped. After that, the pid must not be signalled.
    alive: Option<i32>,
    /// Connections, numbered so that a closed one can be removed.
    peers: Vec<(u64, UnixStream)>,
    peers_seen: u64,
}

impl Shared {
    pub(super) fn new(start: StartRecord, monitor: Option<PathBuf>) -> Self {
        let inner = Inner {
            start,
            exit: None,
            acknowledged: false,
            is_stopping: false,
            alive: None,
            peers: Vec::new(),
            peers_seen: 0,
        };
        Shared { inner: Mutex::new(inner), monitor, changed: Condvar::new() }
    }

    pub(super) fn started(&self, start: StartRecord, pid: i32) {
        let mut inner = self.inner.lock();
        inner.start = start;
        inner.alive = Some(pid);
    }

    /// Reaps under the lock, so that no other thread signals a freed pid.
    pub(super) fn reap<T>(&self, reap: impl FnOnce() -> T) -> T {
        let mut inner = self.inner.lock();
        inner.alive = None;
        reap()
    }

    pub(super) fn exited(&self, exit: ExitRecord) {
        let mut inner = self.inner.lock();
        inner.exit = Some(exit);
        let line = inner.line();
        inner.peers.retain_mut(|(_, peer)| peer.write_all(&line).is_ok());
    }

    /// Waits for the acknowledgement. Returns true once the agent has acknowledged.
    pub(super) fn wait_acknowledged(&self, timeout: Duration) -> bool {
        let waiting = |inner: &mut Inner| !inner.acknowledged;
        let mut inner = self.inner.lock();
        self.changed.wait_while_for(&mut inner, waiting, timeout);
        inner.acknowledged
    }

    fn signal(&self, signal: i32) {
        let inner = self.inner.lock();
        if let (Some(pid), Ok(signal)) = (inner.alive, Signal::try_from(signal)) {
            let _ = kill(Pid::from_raw(pid), signal);
        }
    }

    /// Kills the task's process group and all other children.
    fn end(&self) {
        let inner = self.inner.lock();
        if let Some(pid) = inner.alive {
            let _ = killpg(Pid::from_raw(pid), Signal::SIGKILL);
            let _ = kill(Pid::from_raw(pid), Signal::SIGKILL);
        }
    }

    fn handle(self: &Arc<Self>, request: &Request) {
        match *request {
            Request::Signal { signal } => self.signal(signal),
            Request::Bind { ref cores } => {
                // Set the cpuset first, then each thread's affinity, which works even if the cpuset fails.
                let _ = cores::confine(&self.inner.lock().start.groups, cores);
                cores::bind_descendants(cores);
            }
            Request::Stop { signal, timeout_ms } => {
                if signal == 0 || timeout_ms == 0 {
                    return self.end();
                }
                let is_repeated = std::mem::replace(&mut self.inner.lock().is_stopping, true);
                if !is_repeated && !self.monitor.as_deref().is_some_and(power_down) {
                    self.signal(signal);
                }
                let shared = Arc::clone(self);
                thread::spawn(move || {
                    let deadline = Instant::now() + Duration::from_millis(timeout_ms);
                    let mut inner = shared.inner.lock();
                    while inner.exit.is_none() && inner.alive.is_some() && Instant::now() < deadline {
                        let pause = deadline
                            .saturating_duration_since(Instant::now())
                            .min(Duration::from_millis(100));
                        shared.changed.wait_for(&mut inner, pause);
                    }
                    drop(inner);
                    shared.end();
                });
            }
            Request::Acknowledge { generation } => {
                let mut inner = self.inner.lock();
                if inner.exit.as_ref().is_some_and(|exit| exit.generation == generation) {
                    inner.acknowledged = true;
                    self.changed.notify_all();
                }
            }
        }
    }
}

impl Inner {
    fn line(&self) -> Vec<u8> {
        let state = State { start: self.start.clone(), exit: self.exit.clone() };
        let mut line = serde_json::to_vec(&state).unwrap_or_default();
        line.push(b'\n');
        line
    }
}

/// Requests a guest shutdown through the QEMU monitor. Returns false on failure.
#[expect(clippy::disallowed_methods, reason = "only the agent can replace a task's directory")]
fn power_down(monitor: &Path) -> bool {
    let dir = monitor.parent().and_then(|dir| Dir::open_trusted(dir).ok());
    let socket = dir.and_then(|dir| dir.connect(monitor.file_name()?.to_str()?).ok());
    socket.is_some_and(|mut socket| socket.write_all(b"system_powerdown\n").is_ok())
}

/// Binds the socket in the current directory. Connections wait until [`serve`] runs.
#[expect(clippy::disallowed_methods, reason = "no task reaches the control directory")]
pub(super) fn bind() -> io::Result<UnixListener> {
    // Tasks of other users must not talk to it.
    Dir::open_trusted(Path::new("."))?.listen(SOCKET, 0o600)
}

/// Serves the socket from a thread.
pub(super) fn serve(listener: UnixListener, shared: &Arc<Shared>) -> io::Result<()> {
    let shared = Arc::clone(shared);
    thread::Builder::new().name("accept".into()).spawn(move || {
        for peer in listener.incoming() {
            match peer {
                Ok(peer) => attend(&shared, peer),
                Err(_) => thread::sleep(Duration::from_millis(50)),
            }
        }
    })?;
    Ok(())
}

fn attend(shared: &Arc<Shared>, mut peer: UnixStream) {
    let _ = peer.set_write_timeout(Some(WRITE_TIMEOUT));
    let Ok(reader) = peer.try_clone() else { return };
    let mut inner = shared.inner.lock();
    if inner.peers.len() >= CONNECTIONS_MAX {
        inner.peers.remove(0);
    }
    if peer.write_all(&inner.line()).is_err() {
        return;
    }
    inner.peers_seen += 1;
    let number = inner.peers_seen;
    inner.peers.push((number, peer));
    drop(inner);
    let shared = Arc::clone(shared);
    let _ = thread::Builder::new().name("peer".into()).spawn(move || {
        let mut reader = BufReader::new(reader);
        loop {
            let mut line = String::new();
            match (&mut reader).take(LINE_MAX as u64).read_line(&mut line) {
                Ok(0) | Err(_) => break,
                Ok(_) => {}
            }
            match serde_json::from_str::<Request>(&line) {
                Ok(request) => shared.handle(&request),
                Err(_) => break,
            }
        }
        // Drop the write half too, or every agent restart would leak a descriptor.
        shared.inner.lock().peers.retain(|(other, _)| *other != number);
    });
}
