//! One real server: its data directory, its listener on loopback, its raft core. Waits by polling.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Instant;

pub(crate) use ::eventually::{TIMEOUT, in_memory::eventually};
use model::{Evaluation, RootKey};
use proto::peer_connection::{self, Handler};
use raft::{Committed, Options, ProposeError, Raft, StartError};
use state::{Command, Envelope};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// A server that can be stopped and started again.
pub(crate) struct Server {
    pub(crate) name: String,
    pub(crate) addr: String,
    pub(crate) dir: TempDir,
    pub(crate) raft: Option<Raft>,
    pub(crate) fatal: Arc<Mutex<Vec<String>>>,
    listening: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
    edit: fn(&mut Options),
    seeds: Vec<String>,
    expect: usize,
}

impl Server {
    /// Reserves an address; nothing runs yet.
    pub(crate) async fn new(name: &str, expect: usize) -> Server {
        // Not 127.0.0.1, where any outgoing connection could take the port while the server is stopped.
        let listener = TcpListener::bind("127.0.0.2:0").await.unwrap();
        Server {
            name: name.into(),
            addr: listener.local_addr().unwrap().to_string(),
            dir: tempfile::tempdir().unwrap(),
            raft: None,
            fatal: Arc::default(),
            listening: None,
            edit: |_| {},
            seeds: Vec::new(),
            expect,
        }
    }

    pub(crate) fn seeds(mut self, seeds: &[String]) -> Server {
        self.seeds = seeds.to_vec();
        self
    }

    /// Sets the seeds of the next start.
    pub(crate) fn reseed(&mut self, seeds: &[String]) {
        self.seeds = seeds.to_vec();
    }

    /// Sets `bootstrap_expect` of the next start.
    pub(crate) fn expect(&mut self, expect: usize) {
        self.expect = expect;
    }

    pub(crate) fn with(mut self, edit: fn(&mut Options)) -> Server {
        self.edit = edit;
        self
    }

    /// Changes the options of the next start.
    pub(crate) fn reconfigure(&mut self, edit: fn(&mut Options)) {
        self.edit = edit;
    }

    pub(crate) fn gate(&self) -> PathBuf {
        self.dir.path().join("gate")
    }

    pub(crate) async fn try_start(&mut self) -> Result<(), StartError> {
        self.start_unheard().await?;
        self.listen().await;
        Ok(())
    }

    /// Starts a server that can call others but does not listen.
    pub(crate) async fn start_unheard(&mut self) -> Result<(), StartError> {
        let fatal = Arc::clone(&self.fatal);
        let mut options = Options {
            data_dir: self.dir.path().join("data"),
            name: self.name.clone(),
            rpc_advertise: self.addr.clone(),
            http_advertise: "127.0.0.1:4646".into(),
            version: "1.0.0".into(),
            bootstrap_expect: self.expect,
            retry_join: self.seeds.clone(),
            segment_bytes: 1 << 20,
            propose_timeout_ms: 5_000,
            sync_gate: Some(self.gate()),
            fatal: Arc::new(move |reason| fatal.lock().unwrap().push(reason.to_owned())),
            ..Options::default()
        };
        (self.edit)(&mut options);
        self.raft = Some(raft::start(options).await?);
        Ok(())
    }

    pub(crate) async fn listen(&mut self) {
        let (service, peers) = (self.raft().service(), self.raft().clone());
        let handler: Handler = Arc::new(move |_topic, stream| {
            peers.serve_connection(stream);
            Box::pin(std::future::ready(()))
        });
        let listener = TcpListener::bind(&self.addr).await.unwrap();
        let (close, closed) = oneshot::channel::<()>();
        let serving = tokio::spawn(async move {
            let plain =
                transport::Acceptor::new(Default::default(), transport::Port::Rpc, Default::default());
            let incoming = peer_connection::incoming(listener, plain, handler);
            let closed = async move { drop(closed.await) };
            transport::grpc_server()
                .add_service(service)
                .serve_with_incoming_shutdown(incoming, closed)
                .await
                .unwrap();
        });
        self.listening = Some((close, serving));
    }

    pub(crate) async fn start(&mut self) {
        self.try_start().await.unwrap();
    }

    pub(crate) async fn stop(&mut self) {
        if let Some(raft) = self.raft.take() {
            raft.shutdown().await;
        }
        if let Some((close, serving)) = self.listening.take() {
            drop(close);
            tokio::time::timeout(TIMEOUT, serving).await.unwrap().unwrap();
        }
    }

    pub(crate) fn raft(&self) -> &Raft {
        self.raft.as_ref().unwrap()
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.raft.as_ref().is_some_and(|raft| raft.leadership().borrow().is_leader)
    }

    pub(crate) fn index(&self) -> u64 {
        self.raft().state().index()
    }
}

/// The position of the one server that leads.
pub(crate) async fn leader(servers: &[Server]) -> usize {
    let mut found = 0;
    eventually("a leader", || {
        let leader = servers.iter().position(Server::is_leader);
        found = leader.unwrap_or(0);
        leader.is_some()
    })
    .await;
    found
}

pub(crate) fn noop() -> Envelope {
    Envelope { trace: String::new(), now_ns: 0, command: Command::Noop }
}

/// A command that writes an incompressible row of `size` bytes.
pub(crate) fn put_key(id: &str, size: usize) -> Envelope {
    let mix = |number: u64| {
        (number + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(29).wrapping_mul(number | 1)
    };
    let modulus = (0..size as u64).map(|number| (mix(number) >> 56) as u8).collect();
    let key = RootKey { id: id.into(), modulus, active: true, ..RootKey::default() };
    Envelope { trace: String::new(), now_ns: 1, command: Command::PutRootKey { key } }
}

/// A background command of `size` bytes.
pub(crate) fn follow_up(size: usize) -> Envelope {
    let eval = Evaluation { status_description: "x".repeat(size), ..Evaluation::default() };
    let command = Command::UpdateEvals { tenure: 0, evals: vec![eval] };
    Envelope { trace: String::new(), now_ns: 1, command }
}

/// Proposes to the current leader until the command commits. It may be applied twice.
pub(crate) async fn write(servers: &[Server], envelope: Envelope) -> Committed {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let at = leader(servers).await;
        match servers[at].raft().propose(envelope.clone()).await {
            Ok(committed) => return committed,
            Err(ProposeError::NotLeader | ProposeError::Unknown(_) | ProposeError::Full) => {}
            Err(error) => panic!("{error}"),
        }
        assert!(Instant::now() < deadline, "nothing was committed in time");
    }
}

/// Waits until every running server has applied as much as the others, and checks that states are equal.
pub(crate) async fn settle(servers: &[Server]) {
    eventually("equal states", || {
        let mut running = servers.iter().filter_map(|server| server.raft.as_ref());
        let first = running.next().unwrap().state().index();
        running.all(|raft| raft.state().index() == first)
    })
    .await;
    let mut running = servers.iter().filter_map(|server| server.raft.as_ref());
    let first: Vec<_> = running.next().unwrap().state().rows().collect();
    for raft in running {
        assert!(raft.state().rows().eq(first.iter().cloned()), "states differ");
    }
}

/// Three servers that know only the first one's address, started in this order.
pub(crate) async fn three(order: [usize; 3], edit: fn(&mut Options)) -> Vec<Server> {
    let mut servers = Vec::new();
    for name in ["one", "two", "three"] {
        servers.push(Server::new(name, 3).await.with(edit));
    }
    let seed = vec![servers[0].addr.clone()];
    for server in &mut servers {
        server.seeds.clone_from(&seed);
    }
    for at in order {
        servers[at].start().await;
    }
    servers
}

pub(crate) async fn stop_all(servers: &mut [Server]) {
    for server in servers {
        server.stop().await;
        assert_eq!(*server.fatal.lock().unwrap(), Vec::<String>::new(), "{}", server.name);
    }
}
