//! The `java` driver: a Java program, isolated as the `exec` driver isolates its commands.

use std::collections::BTreeMap;
use std::sync::Arc;

use driver_options::ConfigError;
use driver_options::java::{NAME, read};
use futures::FutureExt;
use futures::future::BoxFuture;
use model::node::DriverInfo;
use serde_json::Value;
use supervisor::wire::Launch;

use super::exec::plugin_config::Settings;
use super::exec::{info, launch};
use super::installed::InstalledProgram;
use super::supervised::{Plan, Program};
use super::{Abilities, Root, StartFailure, TaskConfig};

/// Runs Java programs.
pub(crate) struct Java {
    settings: Arc<Settings>,
    installed: InstalledProgram,
}

/// Parses the three lines of `java -version` into attributes.
fn attributes(version_output: &str) -> BTreeMap<String, String> {
    let mut lines = version_output.lines().map(str::trim).filter(|line| !line.starts_with("Picked up "));
    let version = lines.next().and_then(|line| line.split('"').nth(1)).unwrap_or_default();
    let (runtime, machine) = (lines.next().unwrap_or_default(), lines.next().unwrap_or_default());
    [("version", version), ("runtime", runtime), ("vm", machine)]
        .map(|(key, value)| (format!("driver.{NAME}.{key}"), value.to_owned()))
        .into()
}

impl Java {
    pub(crate) fn new(settings: &Settings) -> Self {
        Java { settings: Arc::new(settings.clone()), installed: InstalledProgram::new(&["java"], "-version") }
    }
}

impl Program for Java {
    fn name(&self) -> &'static str {
        NAME
    }

    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        self.installed.fingerprint(info(NAME, now_ns), attributes).boxed()
    }

    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Own, mounts: driver_options::mounts_volumes(NAME) }
    }

    fn admit(&self, user: &str) -> Result<(), String> {
        self.settings.admit(user)
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        read(config).map(drop)
    }

    fn plan(&self, task: &TaskConfig) -> Result<Plan, StartFailure> {
        let (args, isolation) = read(&task.config).map_err(|error| StartFailure::fatal(error.to_string()))?;
        let surroundings = launch(&isolation, task, &self.settings)?;
        // The job's `PATH` may lack the runtime that the node has found.
        let fallback = super::installed::find(NAME).and_then(|path| std::path::absolute(path).ok());
        let launch = Launch { command: "java".to_owned(), args, fallback, ..surroundings };
        Ok(Plan { launch, ..Plan::default() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn args(config: Value) -> Result<String, String> {
        let read = read(&serde_json::from_value(config).unwrap());
        read.map(|(args, _)| args.join(" ")).map_err(|error| error.to_string())
    }

    #[test]
    fn command_line_is_built_from_options() {
        let jar = json!({"jar_path": "local/a.jar", "jvm_options": ["-Xmx64m"], "args": ["x", 1]});
        assert_eq!(args(jar).unwrap(), "-Xmx64m -jar local/a.jar x 1");
        let class = json!({"class": "Main", "class_path": "/local", "args": ["x"]});
        assert_eq!(args(class).unwrap(), "-cp /local Main x");
        assert!(args(json!({"args": ["x"]})).unwrap_err().ends_with("jar_path or class must be specified"));
    }

    #[test]
    fn java_version_output_is_parsed() {
        let version_output =
            "openjdk version \"17.0.15\" 2025-04-15\nOpenJDK Runtime Environment (build 1)\nOpenJDK VM\n";
        let found = attributes(version_output);
        assert_eq!(found["driver.java.version"], "17.0.15");
        assert_eq!(found["driver.java.runtime"], "OpenJDK Runtime Environment (build 1)");
        assert_eq!(found["driver.java.vm"], "OpenJDK VM");
    }
}
