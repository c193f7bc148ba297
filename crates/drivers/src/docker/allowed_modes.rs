//! The plugin's `allowed_modes` block, which opens single namespaces without `allow_privileged`. Pure.

use std::collections::BTreeMap;

use driver_options::{ConfigError, ConfigReader};
use model::name_rules::glob;

/// Each list of the block, the task's option that it is for, and its modes. Nomad's manual writes `sharable`.
const LISTS: [(&str, &str, &[&str]); 4] = [
    ("pid", "pid_mode", &["host", "container"]),
    ("ipc", "ipc_mode", &["host", "container", "none", "private", "shareable", "sharable"]),
    ("userns", "userns_mode", &["host"]),
    ("uts", "uts_mode", &["host"]),
];

/// Patterns by the task's option.
#[derive(Debug, Clone, Default)]
pub(super) struct AllowedModes(BTreeMap<&'static str, Vec<String>>);

impl AllowedModes {
    /// Refuses an entry that no mode can match.
    pub(super) fn read(plugin: &ConfigReader) -> Result<Self, ConfigError> {
        let mut allowed = AllowedModes::default();
        let Some(block) = plugin.block("allowed_modes", &LISTS.map(|(list, ..)| list))? else {
            return Ok(allowed);
        };
        for (list, option, modes) in LISTS {
            let patterns = block.texts(list)?;
            let can_match = |pattern: &str| {
                let kind = if pattern.starts_with("container:") { "container" } else { pattern };
                kind.is_empty() || modes.iter().any(|mode| fits(kind, mode))
            };
            if let Some(wrong) = patterns.iter().find(|pattern| !can_match(pattern)) {
                return Err(block.invalid(list, format!("{wrong:?} matches none of {}", modes.join(", "))));
            }
            allowed.0.insert(option, patterns);
        }
        Ok(allowed)
    }

    pub(super) fn allows(&self, option: &str, mode: &str) -> bool {
        self.0.get(option).is_some_and(|patterns| patterns.iter().any(|pattern| fits(pattern, mode)))
    }

    /// The list that could allow a mode of this option.
    pub(super) fn list_for(option: &str) -> Option<&'static str> {
        LISTS.iter().find(|(_, known, _)| *known == option).map(|(list, ..)| *list)
    }
}

fn fits(pattern: &str, mode: &str) -> bool {
    glob(pattern.as_bytes(), mode.as_bytes()) || pattern == "container" && mode.starts_with("container:")
}
