//! The driver of the mesh's sidecars. It runs Drover's own program, and gives it nothing that a job has written, because
//! the proxy has the agent's rights until its ports are open.

use std::collections::BTreeMap;
use std::path::PathBuf;

use driver_options::{ConfigError, ConfigReader};
use model::mesh::{PROXY, PROXY_SOCKET};
use serde_json::Value;
use supervisor::wire::Launch;

use super::supervised::{Plan, Program};
use super::{Abilities, Root, StartFailure, TaskConfig};

/// With the path of the program.
pub(crate) struct ConnectProxy(pub(crate) PathBuf);

impl Program for ConnectProxy {
    fn runs_commands(&self) -> bool {
        false
    }

    fn name(&self) -> &'static str {
        PROXY
    }

    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Host, mounts: false }
    }

    fn admit(&self, user: &str) -> Result<(), String> {
        if user.is_empty() { Ok(()) } else { Err("a sidecar proxy cannot run as a chosen user".to_owned()) }
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        ConfigReader::open(PROXY, config, &[], &[]).map(drop)
    }

    fn plan(&self, task: &TaskConfig) -> Result<Plan, StartFailure> {
        let (command, work_dir) = (self.0.display().to_string(), task.dirs.control.clone());
        Ok(Plan {
            launch: Launch { command, args: vec![PROXY.to_owned()], work_dir, ..Launch::default() },
            ..Plan::default()
        })
    }

    fn is_ready(&self, task: &TaskConfig) -> bool {
        task.dirs.open_control().and_then(|control| control.connect_at_once(PROXY_SOCKET)).is_ok()
    }
}
