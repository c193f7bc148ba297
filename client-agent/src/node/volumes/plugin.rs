//! The operator's own volume plugins: programs that are called as Nomad calls them.

use std::time::Duration;

use model::node::DynamicVolume;
use model::node::volume::{MKDIR, plugin_attribute};
use serde_json::{Value, json};

use crate::node::plugin_program::{self, Ended};
use crate::options::VolumeSettings;

const FINGERPRINT_LIMIT: Duration = Duration::from_secs(5);
const CHANGE_LIMIT: Duration = Duration::from_secs(60);

impl VolumeSettings {
    /// The node's attributes for the plugins that answer.
    pub(super) async fn fingerprint(&self) -> Vec<(String, String)> {
        let mut attributes = vec![(plugin_attribute(MKDIR), "0.0.1".to_owned())];
        for name in plugin_program::names(&self.plugin_dir) {
            let answer = self.run(&name, "fingerprint", Vec::new(), FINGERPRINT_LIMIT).await;
            match answer.and_then(|answer| field(&name, &answer, "version")) {
                Ok(version) => attributes.push((plugin_attribute(&name), version)),
                Err(error) => tracing::warn!(error, "skipping host volume plugin"),
            }
        }
        attributes
    }

    /// Calls the plugin and stores the resulting path and size in `volume`.
    pub(super) async fn create(&self, volume: &mut DynamicVolume) -> Result<(), String> {
        std::fs::create_dir_all(&self.volumes_dir)
            .map_err(|error| format!("{}: {error}", self.volumes_dir.display()))?;
        let mut env = self.environment(volume);
        env.push(("DHV_CAPACITY_MIN_BYTES", volume.capacity_min_bytes.to_string()));
        env.push(("DHV_CAPACITY_MAX_BYTES", volume.capacity_max_bytes.to_string()));
        let answer = self.run(&volume.plugin_id, "create", env, CHANGE_LIMIT).await?;
        volume.host_path = field(&volume.plugin_id, &answer, "path")?;
        volume.capacity_bytes = answer["bytes"].as_i64().unwrap_or(0);
        Ok(())
    }

    pub(super) async fn delete(&self, volume: &DynamicVolume) -> Result<(), String> {
        let mut env = self.environment(volume);
        env.push(("DHV_CREATED_PATH", volume.host_path.clone()));
        self.run(&volume.plugin_id, "delete", env, CHANGE_LIMIT).await.map(drop)
    }

    fn environment(&self, volume: &DynamicVolume) -> Vec<(&'static str, String)> {
        vec![
            ("DHV_VOLUMES_DIR", self.volumes_dir.display().to_string()),
            ("DHV_PLUGIN_DIR", self.plugin_dir.display().to_string()),
            ("DHV_NAMESPACE", volume.namespace.clone()),
            ("DHV_VOLUME_NAME", volume.name.clone()),
            ("DHV_VOLUME_ID", volume.id.clone()),
            ("DHV_NODE_ID", volume.node_id.clone()),
            ("DHV_NODE_POOL", volume.node_pool.clone()),
            ("DHV_PARAMETERS", json!(volume.parameters).to_string()),
        ]
    }

    async fn run(
        &self,
        name: &str,
        operation: &str,
        mut env: Vec<(&str, String)>,
        limit: Duration,
    ) -> Result<Value, String> {
        env.push(("DHV_OPERATION", operation.to_owned()));
        let failed = |why: &str| format!("plugin {name:?}: {operation}: {why}");
        let ended = plugin_program::run(&self.plugin_dir, name, &[operation], env, limit).await;
        let Ended { status, answer, stderr } = ended.map_err(|error| failed(&error.to_string()))?;
        if status.success() {
            return Ok(answer);
        }
        Err(failed(&format!("{status}: {}", answer["error"].as_str().unwrap_or(&stderr))))
    }
}

fn field(plugin: &str, answer: &Value, name: &str) -> Result<String, String> {
    answer[name]
        .as_str()
        .map(str::to_owned)
        .ok_or_else(|| format!("plugin {plugin:?} printed no JSON object with {name:?}"))
}
