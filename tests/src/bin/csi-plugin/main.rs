//! A CSI plugin for tests, whose volumes are directories: `csi-plugin STORE NODE [plain]`.
//!
//! It listens at `CSI_ENDPOINT`. All instances share the directory `STORE`, as real ones share a cloud. It logs every
//! call there, says where the caller breaks a rule of the specification, and takes faults from there. `tests::csi`
//! reads and writes those files.
//!
//! With `plain` it has no controller, stages nothing and mounts nothing, so it needs no privileges.

mod controller;
mod node;
mod store;

use std::sync::Arc;

use anyhow::Context;
use proto::csi::controller_server::ControllerServer;
use proto::csi::identity_server::{Identity, IdentityServer};
use proto::csi::node_server::NodeServer;
use proto::csi::{Abilities, Ability, Expansion, Flag, Kind, Nothing, PluginName, PluginService, Probed};
use tokio::net::UnixListener;
use tonic::{Request, Response, Status};

use store::Store;

type Answer<T> = Result<Response<T>, Status>;

struct Plugin {
    store: Store,
    /// Also its zone.
    node: String,
    plain: bool,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [store, node, flags @ ..] = args.as_slice() else {
        anyhow::bail!("usage: csi-plugin STORE NODE [plain]")
    };
    let endpoint = std::env::var("CSI_ENDPOINT").context("CSI_ENDPOINT")?;
    let listener = UnixListener::bind(endpoint.trim_start_matches("unix://")).context(endpoint)?;
    let plugin =
        Arc::new(Plugin { store: Store::open(store, node)?, node: node.clone(), plain: !flags.is_empty() });
    let incoming = futures::stream::poll_fn(|context| {
        listener.poll_accept(context).map(|accepted| Some(accepted.map(|(stream, _)| stream)))
    });
    // The first process of a namespace ignores a signal for which it has no handler.
    let mut terminate = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
    let serving = tonic::transport::Server::builder()
        .add_service(IdentityServer::from_arc(Arc::clone(&plugin)))
        .add_service(ControllerServer::from_arc(Arc::clone(&plugin)))
        .add_service(NodeServer::from_arc(plugin))
        .serve_with_incoming(incoming);
    tokio::select! {
        served = serving => Ok(served?),
        _ = terminate.recv() => Ok(()),
        _ = tokio::signal::ctrl_c() => Ok(()),
    }
}

impl Plugin {
    fn abilities(&self, numbers: &[i32]) -> Answer<Abilities> {
        let announced = numbers.iter().filter(|_| !self.plain);
        let capabilities = announced
            .map(|number| Ability { kind: Some(Kind { number: *number }), expansion: None })
            .collect();
        Ok(Response::new(Abilities { capabilities }))
    }
}

#[tonic::async_trait]
impl Identity for Plugin {
    async fn get_plugin_info(&self, _: Request<Nothing>) -> Answer<PluginName> {
        Ok(Response::new(PluginName { name: "dirs.csi.example".into(), vendor_version: "1.0.0".into() }))
    }

    async fn get_plugin_capabilities(&self, _: Request<Nothing>) -> Answer<Abilities> {
        let mut answer =
            self.abilities(&[PluginService::Controller, PluginService::Topologies].map(i32::from))?;
        if !self.store.fault("Offline", &self.node).is_empty() {
            let expansion = Some(Kind { number: Expansion::Offline.into() });
            answer.get_mut().capabilities.push(Ability { kind: None, expansion });
        }
        Ok(answer)
    }

    async fn probe(&self, _: Request<Nothing>) -> Answer<Probed> {
        let value = self.store.fault("Probe", &self.node).is_empty();
        Ok(Response::new(Probed { ready: Some(Flag { value }) }))
    }
}
