//! Probes a service once: by TCP, HTTP, gRPC or a script in its task.

mod grpc;
mod http;
pub(super) mod script;
mod tls;

use std::net::SocketAddr;

use drivers::network::mesh_ports;
use drivers::{SharedNetwork, TaskNetwork};
use model::job::CheckKind;
use tokio::net::TcpStream;

use super::status::Status;
use crate::peers::services::CheckSpec;
use crate::task::mesh::pulse::{self, Pulse};
use script::ScriptTargets;

/// How much probe output is kept.
const OUTPUT_BYTES: usize = 3 << 10;

/// The result of one probe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ProbeResult {
    pub(super) status: Status,
    /// HTTP status; 0 without one.
    pub(super) status_code: u16,
    pub(super) output: String,
}

impl ProbeResult {
    pub(super) fn success(output: impl Into<String>) -> Self {
        ProbeResult { status: Status::Success, status_code: 0, output: output.into() }
    }

    pub(super) fn failure(output: impl Into<String>) -> Self {
        ProbeResult { status: Status::Failure, status_code: 0, output: output.into() }
    }
}

pub(super) async fn ask(spec: &CheckSpec, tasks: &ScriptTargets) -> ProbeResult {
    let proxy =
        spec.proxy_task.as_ref().and_then(|task| Some(tasks.registry.get(tasks.alloc)?.site(task).dirs));
    if let Some(dirs) = proxy
        && pulse::probe(&dirs).await == Pulse::Frozen
    {
        return ProbeResult::failure("the proxy is frozen");
    }
    let from_inside =
        mesh_network(spec, tasks).map(|network| CheckSpec { inside: Some(network), ..spec.clone() });
    let spec = from_inside.as_ref().unwrap_or(spec);
    let answer = match spec.check.kind.ignoring_case() {
        CheckKind::Tcp => connect(spec).await.map(|_| ProbeResult::success("nomad: tcp ok")),
        CheckKind::Http => http::ask(spec).await.map_err(|error| format!("nomad: {error}")),
        CheckKind::Grpc => grpc::ask(spec).await,
        CheckKind::Script => script::ask(spec, tasks).await,
        kind => Err(format!("checks of type {kind:?} are not supported")),
    };
    answer.unwrap_or_else(ProbeResult::failure)
}

/// The group's network if the check calls its address, where the ports behind the mesh are closed to the machine.
fn mesh_network(spec: &CheckSpec, tasks: &ScriptTargets) -> Option<SharedNetwork> {
    let listing = tasks.registry.get(tasks.alloc)?;
    listing.alloc.borrow().group()?.mesh_services().next()?;
    match &listing.network.borrow().as_ref()?.task {
        TaskNetwork::Shared(network) if network.ip == spec.address => Some(network.clone()),
        _ => None,
    }
}

async fn connect(spec: &CheckSpec) -> Result<TcpStream, String> {
    let address = spec.authority();
    // A redirection may lead elsewhere. An agent that cannot enter the network has closed no port in it.
    let inside = spec.inside.as_ref().filter(|network| network.ip == spec.address).and_then(|network| {
        let towards: SocketAddr = address.parse().ok()?;
        Some(mesh_ports::socket_inside(network, towards).ok()?.connect(towards))
    });
    let connected = match inside {
        Some(connecting) => connecting.await,
        None => TcpStream::connect(&address).await,
    };
    connected.map_err(|error| {
        let why = match error.raw_os_error() {
            Some(code) => nix::errno::Errno::from_raw(code).desc().to_lowercase(),
            None => error.to_string(),
        };
        format!("dial tcp {address}: connect: {why}")
    })
}
