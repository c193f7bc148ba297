//! Opens the ports, gives up all privileges, and then obeys the agent until a signal comes.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use model::mesh::PROXY_SOCKET;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::{self, Gid, Uid};
use tokio::io::AsyncReadExt;
use tokio::net::UnixListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{sleep, timeout};

use crate::settings::{FILE, Settings};
use crate::{Limits, Proxy, TlsError, listen};

/// The user and the group without rights.
const UNPRIVILEGED: u32 = 65_534;
const CONNECTIONS_PER_MB: usize = 40;
/// File descriptors for handshakes, exposed paths and the agent, which must reach a full proxy too.
const SPARE_FILES: usize = 768;
const SILENCE: Duration = Duration::from_secs(56);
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
    let files = raise_file_limit().map_err(io::Error::from)?;
    let by_files = (files - SPARE_FILES.min(files / 8)) / 2;
    let connections = by_files.min(settings.memory_mb.clamp(1, 1 << 20) * CONNECTIONS_PER_MB);
    tokio::runtime::Builder::new_current_thread().enable_all().max_blocking_threads(2).build()?.block_on(
        async {
            let (mut interrupt, mut terminate) =
                (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
            // A signal to the whole allocation is meant for its other tasks.
            let _ignored =
                [SignalKind::hangup(), SignalKind::user_defined1(), SignalKind::user_defined2()].map(signal);
            let (proxy, listeners) = Proxy::open(settings, Limits { connections, silence: SILENCE })?;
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
            let _ = timeout(LAST_BYTES, proxy.until_idle()).await;
            Ok(())
        },
    )
}

fn raise_file_limit() -> nix::Result<usize> {
    let (_, most) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, most, most)?;
    Ok(usize::try_from(most).unwrap_or(usize::MAX))
}

fn give_up_privileges() -> nix::Result<()> {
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
            Some(order) => proxy.obey(order),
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
