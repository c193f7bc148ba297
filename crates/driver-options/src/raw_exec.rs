//! The options of the `raw_exec` driver.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{ConfigError, ConfigReader};

pub const NAME: &str = "raw_exec";
const OPTIONS: &[&str] = &[
    "command",
    "args",
    "work_dir",
    "denied_envvars",
    "oom_score_adj",
    "no_cgroups",
    "cgroup_v1_override",
    "cgroup_v2_override",
];

pub struct Config {
    pub command: String,
    pub args: Vec<String>,
    pub work_dir: String,
    /// Patterns of variables that the task does not get.
    pub denied_envvars: Vec<String>,
    pub oom_score_adj: i64,
    pub no_cgroups: bool,
    /// Paths by controller.
    pub cgroup_v1_override: BTreeMap<String, String>,
    pub cgroup_v2_override: String,
}

pub fn read(config: &BTreeMap<String, Value>) -> Result<Config, ConfigError> {
    let reader = ConfigReader::open(NAME, config, OPTIONS, &[])?;
    Ok(Config {
        command: reader.required_text("command")?,
        args: reader.texts("args")?,
        work_dir: reader.text("work_dir")?,
        denied_envvars: reader.texts("denied_envvars")?,
        oom_score_adj: reader.number("oom_score_adj")?,
        cgroup_v1_override: reader.map("cgroup_v1_override")?,
        cgroup_v2_override: reader.text("cgroup_v2_override")?,
        no_cgroups: reader.flag("no_cgroups")?,
    })
}
