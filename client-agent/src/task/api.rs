//! Exposes the agent's HTTP API to a task as the socket `secrets/api.sock`, which works in any network mode.
//! A task can ask for the same on a TCP port.

mod guarded;
mod identity;
pub(super) mod port;

use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use futures::FutureExt;
use model::AllocId;
use tokio::net::{TcpListener, UnixListener};
use tokio::task::JoinSet;
use tokio_util::either::Either;
use tokio_util::task::AbortOnDropHandle;
use workdir::TaskDirs;

use crate::peers::api_client::ApiAddress;
use identity::Tokens;

const SOCKET: &str = "api.sock";
/// Connections of one task at a time; more wait.
const CONNECTIONS_MAX: usize = 64;

/// Proxies the socket to the agent's HTTP `address` until the handle is dropped, which also closes its connections.
pub(super) fn serve(
    alloc: AllocId,
    dirs: &TaskDirs,
    address: &ApiAddress,
    acls_enabled: impl Fn() -> bool + Clone + Send + 'static,
) -> io::Result<AbortOnDropHandle<()>> {
    let listener = dirs.open_secrets()?.listen(SOCKET, 0o666)?;
    listener.set_nonblocking(true)?;
    Ok(serve_on(Either::Left(UnixListener::from_std(listener)?), alloc, address, acls_enabled))
}

/// Like [`serve`], for a listener that is open already.
pub(super) fn serve_on(
    listener: Either<UnixListener, TcpListener>,
    alloc: AllocId,
    address: &ApiAddress,
    acls_enabled: impl Fn() -> bool + Clone + Send + 'static,
) -> AbortOnDropHandle<()> {
    let address = ApiAddress { source: Some(next_source()), ..address.clone() };
    runtime::task::spawn_owned("task-api", listen(listener, alloc, address, acls_enabled))
}

/// An address of 127.128.0.0/10 for one task, so that its connections do not count against the machine's own.
pub(super) fn next_source() -> Ipv4Addr {
    static COUNT: AtomicU32 = AtomicU32::new(1);
    Ipv4Addr::from_bits(
        Ipv4Addr::new(127, 128, 0, 0).to_bits() | (COUNT.fetch_add(1, Ordering::Relaxed) % (1 << 22)),
    )
}

async fn listen(
    listener: Either<UnixListener, TcpListener>,
    alloc: AllocId,
    address: ApiAddress,
    acls_enabled: impl Fn() -> bool + Clone + Send + 'static,
) {
    let (tokens, mut connections) = (Arc::new(Tokens::new(address.clone(), alloc)), JoinSet::new());
    loop {
        // A connection that has ended counts until it is joined, and is then joined at once.
        if connections.len() >= CONNECTIONS_MAX {
            connections.join_next().await;
        }
        let accepted = match &listener {
            Either::Left(socket) => socket.accept().await.map(|(task, _)| Either::Left(task)),
            Either::Right(port) => port.accept().await.map(|(task, _)| Either::Right(task)),
        };
        // Out of descriptors, most likely: the next attempt may have one.
        let Ok(task) = accepted else {
            tokio::task::yield_now().await;
            continue;
        };
        connections
            .spawn(guarded::serve(task, address.clone(), Arc::clone(&tokens), acls_enabled.clone()).boxed());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::UnixStream;

    #[tokio::test]
    async fn a_task_reaches_the_agent_from_an_address_of_its_own() {
        let dir = tempfile::tempdir().unwrap();
        let dirs = workdir::AllocDir::at(dir.path().to_owned()).task("t");
        std::fs::create_dir_all(&dirs.secrets).unwrap();
        let agent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = ApiAddress {
            host_port: agent.local_addr().unwrap().to_string(),
            transport: Default::default(),
            source: None,
        };
        drop(serve(AllocId::default(), &dirs, &address, || true).unwrap());
        let _serving = serve(AllocId::default(), &dirs, &address, || true).unwrap();
        let mut task = UnixStream::connect(dirs.secrets.join(SOCKET)).await.unwrap();
        task.write_all(format!("GET /v1/jobs HTTP/1.0\r\nX-Nomad-Token: {:036}\r\n\r\n", 0).as_bytes())
            .await
            .unwrap();
        for (path, answer) in [("/v1/acl/token/self", "{}{}"), ("/v1/jobs", "told")] {
            let (mut stream, peer) = agent.accept().await.unwrap();
            let mut asked = [0; 1024];
            let length = stream.read(&mut asked).await.unwrap();
            assert!(asked[..length].starts_with(format!("GET {path}").as_bytes()));
            assert!(peer.ip().to_string().starts_with("127.128."), "{peer}");
            let answer = format!("HTTP/1.0 200 OK\r\nContent-Length: 4\r\n\r\n{answer}");
            stream.write_all(answer.as_bytes()).await.unwrap();
        }
        let mut told = String::new();
        task.read_to_string(&mut told).await.unwrap();
        assert!(told.ends_with("\r\n\r\ntold"), "{told}");
    }
}
