//! What a whole allocation does for the mesh: it tells its proxies when it stops serving, and has the native tasks' socket.

use model::Allocation;
use sidecar::settings::Order;
use tokio_util::task::AbortOnDropHandle;
use workdir::AllocDir;

use crate::task::context::TaskContext;
use crate::task::mesh::{self, native};

#[derive(Default)]
pub(super) struct MeshMember {
    /// What the proxies were last told. `None` for a new agent.
    is_stopping: Option<bool>,
    socket: Option<AbortOnDropHandle<()>>,
}

impl MeshMember {
    pub(super) fn update(
        &mut self,
        context: &TaskContext,
        alloc: &Allocation,
        root: &AllocDir,
        is_stopping: bool,
        has_ended: bool,
    ) {
        let tasks = alloc.group().filter(|_| !has_ended).map_or(&[][..], |group| &group.tasks);
        if self.is_stopping.replace(is_stopping) != Some(is_stopping) {
            for task in tasks.iter().filter(|task| task.sidecar_for().is_some()) {
                // A proxy that does not run takes no calls.
                let _ = mesh::send(&root.task(&task.name), &Order::Stopping(is_stopping));
            }
        }
        let serve = |service| {
            let served = native::serve(context, root, alloc.id, service);
            served.inspect_err(|error| tracing::warn!(alloc = %alloc.id, %error, "cannot open the socket for Consul's API")).ok()
        };
        self.socket = tasks
            .iter()
            .find_map(|task| task.native_for())
            .and_then(|service| self.socket.take().or_else(|| serve(service)));
    }
}
