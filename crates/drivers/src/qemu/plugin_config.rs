//! The operator's `plugin "qemu" { config { … } }` block.

use std::collections::BTreeMap;
use std::path::PathBuf;

use driver_options::{ConfigError, ConfigReader};
use serde_json::Value;

const KEYS: &[&str] = &["image_paths", "args_allowlist", "emulators_allowlist"];

#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// Directories whose images tasks may use besides their own.
    pub(super) image_paths: Vec<PathBuf>,
    /// Flags that `args` may have; all of them when empty.
    pub(super) args: Vec<String>,
    /// Architectures, such as `x86_64`, whose emulators tasks may use; all of them when empty.
    pub(super) emulators: Vec<String>,
    /// Set when a restriction could not be parsed. All tasks are then refused.
    pub(super) refusal: Option<String>,
}

impl Settings {
    /// Parses the `config` block. Errors are returned with the settings instead of failing startup, because earlier
    /// releases ignored this block.
    pub fn read(config: &BTreeMap<String, Value>) -> (Self, Vec<ConfigError>) {
        let (reader, mut wrong) = ConfigReader::lenient("plugin \"qemu\"", config, KEYS);
        let settings = Self::of(&reader).unwrap_or_else(|error| {
            let refusal = Some(error.to_string());
            wrong.push(error);
            Settings { refusal, ..Settings::default() }
        });
        (settings, wrong)
    }

    fn of(reader: &ConfigReader) -> Result<Self, ConfigError> {
        Ok(Settings {
            image_paths: reader.texts("image_paths")?.into_iter().map(PathBuf::from).collect(),
            args: reader.texts("args_allowlist")?,
            emulators: reader.texts("emulators_allowlist")?,
            refusal: None,
        })
    }

    /// Checks the emulator and the task's arguments against the allowlists. An argument without a hyphen is the value
    /// of the preceding flag.
    pub(super) fn admit(&self, architecture: &str, args: &[String]) -> Result<(), String> {
        if !self.emulators.is_empty() && !self.emulators.iter().any(|allowed| allowed == architecture) {
            return Err(format!("{architecture:?} is not in emulators_allowlist"));
        }
        let flags = args.iter().filter(|arg| arg.trim().starts_with('-'));
        match flags.filter(|_| !self.args.is_empty()).find(|flag| !self.args.contains(flag)) {
            Some(flag) => Err(format!("{flag:?} is not in args_allowlist")),
            None => Ok(()),
        }
    }
}
