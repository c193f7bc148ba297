//! The node's side of the Container Storage Interface: its plugins, their calls, and the mounts of volumes. See
//! `docs/internals/csi.md`.

mod connection;
mod controller;
mod messages;
pub(crate) mod mounts;
pub(crate) mod opening;
pub(crate) mod plugins;
mod turns;

use std::path::Path;
use std::sync::Arc;

use model::csi::call::{Answer, Call, Reply};
use tokio_util::sync::CancellationToken;
use workdir::CsiDirs;

use crate::node::live::LiveNode;
pub(crate) use connection::{SOCKET, Socket};
use mounts::Mounts;
use plugins::Plugins;
use turns::Turns;

pub(crate) struct Csi {
    pub(crate) dirs: CsiDirs,
    pub(crate) plugins: Arc<Plugins>,
    pub(crate) mounts: Arc<Mounts>,
    turns: Turns,
}

impl Csi {
    /// Reads the records of mounts. No call is made before [`Mounts::resume`], and none after `cancel`.
    pub(crate) fn open(state_dir: &Path, node: Arc<LiveNode>, cancel: CancellationToken) -> Self {
        let (dirs, plugins) = (CsiDirs::of(state_dir), Arc::new(Plugins::new(node)));
        let mounts = Arc::new(Mounts::open(dirs.clone(), Arc::clone(&plugins), cancel));
        Csi { dirs, plugins, mounts, turns: Turns::default() }
    }

    /// Answers the leader. Once a controller's call has begun, it runs to its end even if this future is dropped.
    pub(crate) async fn answer(&self, call: Call) -> Answer {
        match call {
            Call::Controller { plugin_id, index, call } => {
                let turn = self.turns.take(&plugin_id, index, &call).await?;
                let (step, plugin) = (call.name(), self.plugins.controller(&plugin_id, call.name())?);
                let calling = runtime::task::spawn(async move {
                    let _turn = turn;
                    controller::call(&plugin, *call).await
                });
                calling.await.unwrap_or_else(|error| Err(model::csi::Trouble::new(step, error)))
            }
            Call::Release { volume, attachment } => {
                self.mounts.confirm_release(&volume, attachment).await.map(|()| Reply::Done)
            }
            Call::Abandon { volume } => self.mounts.abandon(&volume).await.map(|()| Reply::Done),
        }
    }

    /// The servers' indexes may be lower than before.
    pub(crate) fn enter_epoch(&self) {
        self.turns.forget_indexes();
    }
}
