//! The operator's `plugin "raw_exec" { config { … } }` block.

use std::collections::BTreeMap;

use driver_options::{ConfigError, ConfigReader};
use serde_json::Value;

use crate::denied_users::DeniedIds;

const KEYS: &[&str] = &["enabled", "no_cgroups", "denied_envvars", "denied_host_uids", "denied_host_gids"];

#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// Patterns of variables that no task gets.
    pub(super) denied_envvars: Vec<String>,
    pub(super) denied_ids: DeniedIds,
    /// Tasks run without control groups.
    pub(super) no_cgroups: bool,
    /// Set when a restriction could not be parsed. All tasks are then refused.
    pub(super) refusal: Option<String>,
}

impl Settings {
    /// Parses the `config` block. Errors are returned with the settings instead of failing startup, because earlier
    /// releases ignored this block.
    pub fn read(config: &BTreeMap<String, Value>) -> (Self, Vec<ConfigError>) {
        let (reader, mut wrong) = ConfigReader::lenient("plugin \"raw_exec\"", config, KEYS);
        let settings = Self::of(&reader).unwrap_or_else(|error| {
            let refusal = Some(error.to_string());
            wrong.push(error);
            Settings { refusal, ..Settings::default() }
        });
        (settings, wrong)
    }

    fn of(reader: &ConfigReader) -> Result<Self, ConfigError> {
        Ok(Settings {
            denied_envvars: reader.texts("denied_envvars")?,
            denied_ids: DeniedIds::read(reader)?,
            no_cgroups: reader.flag("no_cgroups")?,
            refusal: None,
        })
    }
}
