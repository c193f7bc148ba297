//! The operator's blocks `plugin "cdi"` and `plugin "nomad-device-nvidia"`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use config::Plugin;
use driver_options::{ConfigError, ConfigReader};

/// The names of Nomad's plugin. The second is from the time when it was built in.
const NVIDIA_NAMES: [&str; 2] = ["nomad-device-nvidia", "nvidia-gpu"];
const PERIOD: &str = "fingerprint_period";

/// Where the agent looks for devices, and which it leaves out.
#[derive(Debug, Clone)]
pub struct Settings {
    /// A device in a later directory replaces one of the same name in an earlier one.
    pub spec_dirs: Vec<PathBuf>,
    /// Pause between two looks at the files.
    pub period: Duration,
    /// Kinds such as `example.com/fake`, and devices such as `example.com/fake=one`.
    pub ignored: Vec<String>,
    pub nvidia: Nvidia,
}

/// The keys of Nomad's plugin for NVIDIA's cards.
#[derive(Debug, Clone)]
pub struct Nvidia {
    pub enabled: bool,
    /// The configuration has the plugin's block, so cards are reported even without a file.
    pub configured: bool,
    pub ignored_ids: Vec<String>,
    /// Shortest pause between two runs of `nvidia-smi`.
    pub period: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        let period = Duration::from_secs(60);
        Settings {
            spec_dirs: vec!["/etc/cdi".into(), "/var/run/cdi".into()],
            period: Duration::from_secs(5),
            ignored: Vec::new(),
            nvidia: Nvidia { enabled: true, configured: false, ignored_ids: Vec::new(), period },
        }
    }
}

impl Settings {
    /// Reads the agent's `plugin` blocks. The error names an unknown key or a wrong value.
    pub fn read(plugins: &BTreeMap<String, Plugin>) -> Result<Self, ConfigError> {
        let mut settings = Settings::default();
        if let Some(reader) = open(plugins, "cdi", &["spec_dirs", "ignored_devices", PERIOD])? {
            if reader.has("spec_dirs") {
                settings.spec_dirs = reader.texts("spec_dirs")?.into_iter().map(PathBuf::from).collect();
            }
            if let Some(dir) = settings.spec_dirs.iter().find(|dir| dir.is_relative()) {
                return Err(reader.invalid("spec_dirs", format!("{dir:?} is not an absolute path")));
            }
            settings.ignored = reader.texts("ignored_devices")?;
            settings.period = period(&reader, settings.period)?;
        }
        for name in NVIDIA_NAMES {
            if let Some(reader) = open(plugins, name, &["enabled", "ignored_gpu_ids", PERIOD])? {
                settings.nvidia = Nvidia {
                    enabled: reader.optional_flag("enabled")?.unwrap_or(true),
                    configured: true,
                    ignored_ids: reader.texts("ignored_gpu_ids")?,
                    period: period(&reader, settings.nvidia.period)?,
                };
            }
        }
        Ok(settings)
    }
}

fn open(
    plugins: &BTreeMap<String, Plugin>,
    name: &str,
    keys: &[&str],
) -> Result<Option<ConfigReader>, ConfigError> {
    let open = |plugin: &Plugin| ConfigReader::open(&format!("plugin {name:?}"), &plugin.config, keys, &[]);
    plugins.get(name).map(open).transpose()
}

fn period(reader: &ConfigReader, default: Duration) -> Result<Duration, ConfigError> {
    match reader.duration_ns(PERIOD)? {
        _ if !reader.has(PERIOD) => Ok(default),
        ns @ 1.. => Ok(Duration::from_nanos(ns.unsigned_abs())),
        _ => Err(reader.invalid(PERIOD, "must be above 0")),
    }
}
