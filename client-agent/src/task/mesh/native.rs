//! Consul's API for a task that joins the mesh by itself, on the socket that Nomad gives it.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use http::{Request, Response, StatusCode};
use http_body_util::{BodyExt, Either, Full, Limited};
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use model::AllocId;
use tokio::net::UnixListener;
use tokio::task::JoinSet;
use tokio_util::task::AbortOnDropHandle;
use workdir::AllocDir;

use crate::peers::api_client::ApiAddress;
use crate::peers::consul::mesh::AsService;
use crate::task::context::TaskContext;

/// In `alloc/tmp`.
pub(crate) const SOCKET: &str = "consul_http.sock";
const SOCKET_PATH_MAX: usize = 107;
const CONNECTIONS_MAX: usize = 64;
const BODY_BYTES: usize = 512 << 10;

type Error = Box<dyn std::error::Error + Send + Sync>;
type Answer = Response<Either<Full<Bytes>, Incoming>>;

pub(super) fn as_service(context: &TaskContext, alloc: AllocId, service: &str) -> AsService {
    AsService {
        link: Arc::clone(&context.consul),
        ledger: Arc::clone(&context.inputs.consul),
        alloc,
        service: service.to_owned(),
    }
}

/// Why a task that sees the machine's own paths cannot open the socket, if it cannot.
pub(crate) fn why_out_of_reach(dirs: &workdir::TaskDirs) -> Option<String> {
    let excess = dirs.shared.join("tmp").join(SOCKET).as_os_str().len().saturating_sub(SOCKET_PATH_MAX);
    (excess > 0).then(|| {
        format!(
            "The path in CONSUL_HTTP_ADDR is {excess} characters too long for a socket. Use the driver exec, give the \
             node a shorter data_dir, or open ../alloc/tmp/{SOCKET} from the task's directory"
        )
    })
}

/// Serves until the handle is dropped.
pub(crate) fn serve(
    context: &TaskContext,
    root: &AllocDir,
    alloc: AllocId,
    service: &str,
) -> io::Result<AbortOnDropHandle<()>> {
    let listener = root.open()?.dir("alloc/tmp")?.listen(SOCKET, 0o666)?;
    listener.set_nonblocking(true)?;
    let listener = UnixListener::from_std(listener)?;
    let agent = ApiAddress { source: Some(crate::task::api::next_source()), ..context.http_address.clone() };
    let way =
        Arc::new(Way { consul: as_service(context, alloc, service), agent, node: context.node.now().id });
    Ok(runtime::task::spawn_owned("mesh-native", async move {
        let mut connections = JoinSet::new();
        loop {
            if connections.len() >= CONNECTIONS_MAX {
                connections.join_next().await;
            }
            let Ok((task, _)) = listener.accept().await else {
                tokio::time::sleep(super::RETRY).await;
                continue;
            };
            let way = Arc::clone(&way);
            let service = hyper::service::service_fn(move |request| Arc::clone(&way).answer(request));
            connections.spawn(
                hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(task), service),
            );
        }
    }))
}

struct Way {
    consul: AsService,
    agent: ApiAddress,
    node: model::NodeId,
}

impl Way {
    async fn answer(self: Arc<Self>, request: Request<Incoming>) -> http::Result<Answer> {
        let failed = |error: Error| {
            Response::builder().status(StatusCode::BAD_GATEWAY).body(Either::Left(error.to_string().into()))
        };
        self.pass_on(request).await.or_else(failed)
    }

    async fn pass_on(&self, request: Request<Incoming>) -> Result<Answer, Error> {
        let (head, body) = request.into_parts();
        let header = |name| head.headers.get(name)?.to_str().ok();
        let token = header("x-consul-token")
            .or_else(|| header("authorization")?.strip_prefix("Bearer "))
            .unwrap_or_default();
        if let Some(api) = self.consul.link.decided().await {
            let body = Limited::new(body, BODY_BYTES).collect().await?.to_bytes();
            let body = (!body.is_empty()).then(|| serde_json::from_slice(&body)).transpose()?;
            return Ok(self
                .consul
                .relay(&api, &head, token, body.as_ref())
                .await?
                .map(|body| Either::Left(body.into())));
        }
        let target = format!(
            "/v1/consul{}?node_id={}&{}",
            head.uri.path(),
            self.node,
            head.uri.query().unwrap_or_default()
        );
        let request =
            Request::builder().method(&head.method).uri(target).header("host", &self.agent.host_port);
        let (mut sender, connection) =
            hyper::client::conn::http1::handshake(TokioIo::new(self.agent.connect().await?)).await?;
        runtime::task::spawn(connection);
        Ok(sender.send_request(request.header("x-nomad-token", token).body(body)?).await?.map(Either::Right))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_is_told_exactly_if_the_kernel_refuses_the_path() {
        for length in 60..100 {
            let dirs = AllocDir::at(format!("/{}", "a".repeat(length)).into()).task("t");
            let address = std::os::unix::net::SocketAddr::from_pathname(dirs.shared.join("tmp").join(SOCKET));
            assert_eq!(why_out_of_reach(&dirs).is_some(), address.is_err(), "{length}");
        }
    }
}
