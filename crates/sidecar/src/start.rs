//! Opens the ports, gives up all privileges, and then obeys the agent until a signal comes.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use model::mesh::PROXY_SOCKET;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::{self, Gid, Uid};
use tokio::io::AsyncReadExt;
use tokio::net::UnixListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::plain_http::{self, Pages};
use crate::settings::{FILE, Order, Ports, Settings};
use crate::tls::{Tls, TlsError};
use crate::{Current, Proxy, inbound, listen, outbound};

/// The user and the group without rights.
const UNPRIVILEGED: u32 = 65_534;
const CONNECTIONS_PER_MB: usize = 32;
/// How long open connections get at the end, for the last bytes of tasks that have ended.
const LAST_BYTES: Duration = Duration::from_secs(3);
const ORDER_LIMIT: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("cannot read {FILE}, which a client agent writes before it starts this command: {0}")]
    Settings(io::Error),
    #[error("cannot listen on {0}: {1}")]
    Listen(SocketAddr, io::Error),
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error(transparent)]
    System(#[from] io::Error),
}

/// Runs the proxy whose settings are in the working directory, on this thread.
///
/// # Errors
/// It could not begin.
pub fn run() -> Result<(), StartError> {
    let read = || io::Result::Ok(serde_json::from_slice::<Settings>(&std::fs::read(FILE)?)?);
    let settings = read().map_err(StartError::Settings)?;
    let (ports, connections) =
        (settings.ports.clone(), settings.memory_mb.clamp(1, 1 << 20) * CONNECTIONS_PER_MB);
    let proxy: &Proxy = Box::leak(Box::new(Proxy {
        current: watch::Sender::new(Arc::new(Current { tls: Tls::new(&settings.credentials)?, settings })),
        is_stopping: false.into(),
        room: Semaphore::new(connections),
        report: Default::default(),
        failing: Default::default(),
    }));
    tokio::runtime::Builder::new_current_thread().enable_all().max_blocking_threads(2).build()?.block_on(
        async {
            let (mut interrupt, mut terminate) =
                (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
            // A signal to the whole allocation is meant for its other tasks.
            let _ignored =
                [SignalKind::hangup(), SignalKind::user_defined1(), SignalKind::user_defined2()].map(signal);
            let listeners = open(proxy, ports)?;
            // An earlier proxy has left one. The agent takes the new one for the sign that all ports are open.
            let _ = std::fs::remove_file(PROXY_SOCKET);
            let orders = UnixListener::bind(PROXY_SOCKET)?;
            give_up_privileges().map_err(io::Error::from)?;
            proxy.report.log(format!("the proxy of {} is ready", proxy.now().settings.service));
            tokio::select! {
                () = obey(proxy, orders) => {}
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
            }
            drop(listeners);
            let _ = timeout(LAST_BYTES, proxy.room.acquire_many(connections as u32)).await;
            Ok(())
        },
    )
}

/// No connection is taken before this thread next waits.
fn open(proxy: &'static Proxy, ports: Ports) -> Result<JoinSet<()>, StartError> {
    let (bind, mut listeners) =
        (|address| listen::bind(address).map_err(|why| StartError::Listen(address, why)), JoinSet::new());
    if let Some(address) = ports.inbound {
        listeners.spawn(inbound::serve(proxy, bind(address)?));
    }
    for (address, service) in ports.upstreams {
        listeners.spawn(outbound::serve(proxy, bind(address)?, service));
    }
    let exposed = ports.exposed.into_iter().map(|(address, paths)| (address, Pages::Exposed(paths)));
    for (address, pages) in exposed.chain(ports.metrics.map(|address| (address, Pages::Metrics))) {
        listeners.spawn(plain_http::serve(proxy, bind(address)?, Box::leak(Box::new(pages))));
    }
    Ok(listeners)
}

fn give_up_privileges() -> nix::Result<()> {
    let (_, most) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, most, most)?;
    if unistd::geteuid().is_root() {
        unistd::setgroups(&[])?;
        unistd::setgid(Gid::from_raw(UNPRIVILEGED))?;
        unistd::setuid(Uid::from_raw(UNPRIVILEGED))?;
    }
    // Tasks of the same user must not read the key from this process.
    nix::sys::prctl::set_dumpable(false)?;
    nix::sys::prctl::set_no_new_privs()
}

async fn obey(proxy: &'static Proxy, orders: UnixListener) {
    let next = async || {
        let (mut stream, mut text) = (orders.accept().await?.0, Vec::new());
        timeout(ORDER_LIMIT, stream.read_to_end(&mut text)).await??;
        match (!text.is_empty()).then(|| serde_json::from_slice(&text)).transpose()? {
            Some(Order::Stopping(is_stopping)) => proxy.is_stopping.store(is_stopping, Ordering::Relaxed),
            Some(Order::Settings(settings)) => {
                let old = proxy.now();
                // Each open connection keeps the configuration with which it began.
                let tls = match old.settings.credentials == settings.credentials {
                    true => old.tls.clone(),
                    false => Tls::new(&settings.credentials).map_err(io::Error::other)?,
                };
                proxy.current.send_replace(Arc::new(Current { settings: *settings, tls }));
            }
            None => drop(tokio::spawn(proxy.failing.tell(stream))),
        }
        io::Result::Ok(())
    };
    loop {
        if let Err(error) = next().await {
            proxy.report.log(format!("cannot use the agent's new settings, and keeps the old ones: {error}"));
            sleep(listen::PAUSE).await;
        }
    }
}
