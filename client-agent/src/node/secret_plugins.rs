//! The operator's providers of secrets: programs that are called as Nomad calls them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::time::Duration;

use model::Allocation;
use serde_json::Value;
use tokio::sync::Mutex;

use super::live::LiveNode;
use super::plugin_program::{self, Ended, RunError};

/// The providers that need no plugin.
pub(super) const BUILT_IN: [&str; 2] = ["nomad", "vault"];
const LIMIT: Duration = Duration::from_secs(10);

/// A task's events show this, so it has nothing of the plugin's output but its field `error`.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PluginError {
    #[error(transparent)]
    Run(#[from] RunError),
    #[error("{0}")]
    Refused(String),
    #[error("it ended with {0}")]
    Failed(ExitStatus),
    #[error("it printed no JSON object with {0}")]
    Answer(&'static str),
    #[error("this node has no such provider")]
    Unknown,
}

pub(crate) struct SecretPlugins {
    dir: PathBuf,
    /// The versions of the plugins that have answered, by name.
    found: Mutex<BTreeMap<String, String>>,
}

/// The node attribute with a provider's version.
pub(super) fn attribute(provider: &str) -> String {
    format!("plugins.secrets.{provider}.version")
}

impl SecretPlugins {
    pub(crate) fn new(dir: PathBuf) -> Self {
        SecretPlugins { dir, found: Mutex::default() }
    }

    /// Looks for plugins, and gives the node the attributes of those that answer.
    pub(crate) async fn find(&self, node: &LiveNode) {
        let mut found = self.found.lock().await;
        let before = std::mem::take(&mut *found);
        for name in
            plugin_program::names(&self.dir).into_iter().filter(|name| !BUILT_IN.contains(&name.as_str()))
        {
            match self.version(&name).await {
                Ok(version) => drop(found.insert(name, version)),
                Err(error) => tracing::warn!(plugin = name, %error, "skipping secret plugin"),
            }
        }
        if *found != before {
            node.change(|node| {
                before.keys().for_each(|name| drop(node.attributes.remove(&attribute(name))));
                node.attributes
                    .extend(found.iter().map(|(name, version)| (attribute(name), version.clone())));
            });
        }
    }

    /// The secret at `path`, as a JSON object. `env` cannot change what the plugin is told of the job.
    pub(crate) async fn fetch(
        &self,
        name: &str,
        path: &str,
        mut env: Vec<(&str, String)>,
        alloc: &Allocation,
    ) -> Result<Value, PluginError> {
        if !self.found.lock().await.contains_key(name) {
            return Err(PluginError::Unknown);
        }
        env.extend([("NOMAD_JOB_ID", alloc.job_id.clone()), ("NOMAD_NAMESPACE", alloc.namespace.clone())]);
        let mut answer = self.call(name, &["fetch", path], env).await?;
        answer
            .get_mut("result")
            .map(Value::take)
            .filter(Value::is_object)
            .ok_or(PluginError::Answer("a result"))
    }

    async fn version(&self, name: &str) -> Result<String, PluginError> {
        let answer = self.call(name, &["fingerprint"], Vec::new()).await?;
        let version = answer["version"]
            .as_str()
            .filter(|version| answer["type"] == "secrets" && (1..=64).contains(&version.len()));
        version.map(str::to_owned).ok_or(PluginError::Answer("the type secrets and a version"))
    }

    async fn call(
        &self,
        name: &str,
        args: &[&str],
        mut env: Vec<(&str, String)>,
    ) -> Result<Value, PluginError> {
        env.push(("CPI_OPERATION", args[0].to_owned()));
        let Ended { status, answer, .. } = plugin_program::run(&self.dir, name, args, env, LIMIT).await?;
        match answer["error"].as_str() {
            Some(why) if !why.is_empty() => Err(PluginError::Refused(why.to_owned())),
            _ if status.success() => Ok(answer),
            _ => Err(PluginError::Failed(status)),
        }
    }
}

impl PluginError {
    pub(crate) fn is_timeout(&self) -> bool {
        matches!(self, PluginError::Run(RunError::TimedOut(_)))
    }
}
