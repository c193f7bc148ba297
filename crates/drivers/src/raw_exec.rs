//! The `raw_exec` driver: a command without isolation.

pub mod plugin_config;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use driver_options::ConfigError;
pub use driver_options::raw_exec::NAME;
use driver_options::raw_exec::{Config, read};
use serde_json::Value;
use sorting::Inserted;
use supervisor::cgroups::Cgroups;
use supervisor::wire::Launch;

use super::supervised::{Plan, Program};
use super::{Abilities, Root, StartFailure, TaskConfig};
use plugin_config::Settings;

/// Where control groups are mounted.
const GROUPS: &str = "/sys/fs/cgroup";

pub struct RawExec(pub Settings);

/// Reads the job's cgroup overrides for the host's cgroup version (per controller on v1).
#[expect(clippy::disallowed_methods, reason = "the path is in /sys")]
fn groups(config: &Config) -> Option<Cgroups> {
    let below = |mount: &str, path: &str| Path::new(GROUPS).join(mount).join(path.trim_start_matches('/'));
    let named = &config.cgroup_v1_override;
    let mut dirs: Vec<PathBuf> = named.iter().map(|(controller, path)| below(controller, path)).collect();
    let path = &config.cgroup_v2_override;
    if !path.is_empty() {
        let hybrid = Path::new(GROUPS).join("unified").is_dir();
        dirs.push(below(if hybrid { "unified" } else { "" }, path));
    }
    (config.no_cgroups || !dirs.is_empty()).then_some(Cgroups(dirs))
}

/// Removes denied variables, given as names or as patterns that begin or end with `*`.
fn allowed(env: &BTreeMap<String, String>, denied: &[&[String]]) -> BTreeMap<String, String> {
    let fits = |name: &str, pattern: &str| match (pattern.strip_prefix('*'), pattern.strip_suffix('*')) {
        _ if pattern == "*" => true,
        (Some(end), None) => name.ends_with(end),
        (None, Some(start)) => name.starts_with(start),
        (Some(_), Some(_)) => name.contains(pattern.trim_matches('*')),
        (None, None) => name == pattern,
    };
    let allowed = |name: &str| !denied.iter().copied().flatten().any(|pattern| fits(name, pattern));
    env.iter().filter(|(name, _)| allowed(name)).map(|(name, value)| (name.clone(), value.clone())).inserted()
}

impl Program for RawExec {
    fn name(&self) -> &'static str {
        NAME
    }

    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Host, mounts: driver_options::mounts_volumes(NAME) }
    }

    fn admit(&self, user: &str) -> Result<(), String> {
        match &self.0.refusal {
            Some(why) => Err(why.clone()),
            None => self.0.denied_ids.admit(user, None),
        }
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        read(config).map(drop)
    }

    fn plan(&self, task: &TaskConfig) -> Result<Plan, StartFailure> {
        let config = read(&task.config).map_err(|error| StartFailure::fatal(error.to_string()))?;
        let foreign_groups = groups(&config).or_else(|| self.0.no_cgroups.then(Cgroups::default));
        let work_dir = match config.work_dir.as_str() {
            "" => task.dirs.task.clone(),
            dir => PathBuf::from(dir),
        };
        let launch = Launch {
            command: config.command,
            args: config.args,
            env: allowed(&task.env, &[&self.0.denied_envvars, &config.denied_envvars]),
            work_dir,
            user: task.user.clone(),
            ..Launch::default()
        };
        let launch = Launch { oom_score_adj: config.oom_score_adj, ..launch };
        Ok(Plan { launch, foreign_groups, ..Plan::default() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn validate(config: Value) -> Result<(), String> {
        let config: BTreeMap<String, Value> = serde_json::from_value(config).unwrap();
        RawExec(Settings::default()).validate(&config).map_err(|error| error.to_string())
    }

    #[test]
    fn options_are_checked_by_name() {
        assert_eq!(validate(json!({"command": "/bin/true", "args": ["a", 1]})), Ok(()));
        assert_eq!(validate(json!({})).unwrap_err(), "raw_exec: option \"command\" is required");
        assert_eq!(
            validate(json!({"command": "x", "image": "y"})).unwrap_err(),
            "raw_exec: unknown option \"image\""
        );
        let env = |names: &[&str]| names.iter().map(|name| ((*name).to_owned(), String::new())).collect();
        let (operator, job) = (["A*".to_owned(), "*_KEY".to_owned()], ["EXACT".to_owned()]);
        let left = allowed(&env(&["AWS", "X_KEY", "EXACT", "EXACTLY", "B"]), &[&operator, &job]);
        assert_eq!(left.into_keys().collect::<Vec<_>>(), ["B", "EXACTLY"]);
        assert!(validate(json!({"command": "x", "args": "y"})).is_err());
    }

    #[test]
    fn control_groups_are_the_tasks_own_unless_the_job_says_otherwise() {
        let groups = |config: Value| groups(&read(&serde_json::from_value(config).unwrap()).unwrap());
        assert_eq!(groups(json!({"command": "x"})), None);
        assert_eq!(groups(json!({"command": "x", "no_cgroups": true})), Some(Cgroups::default()));
        let named = groups(json!({"command": "x", "cgroup_v1_override": [{"pids": "a/b"}]}));
        assert_eq!(named, Some(Cgroups(vec!["/sys/fs/cgroup/pids/a/b".into()])));
    }

    #[test]
    fn unparsable_restriction_refuses_every_task() {
        let read = |config: Value| Settings::read(&serde_json::from_value(config).unwrap());
        let (settings, wrong) = read(json!({"enabled": true, "denied_envvar": ["A"]}));
        let told = "plugin \"raw_exec\": unknown option \"denied_envvar\"; did you mean \"denied_envvars\"?";
        assert_eq!(wrong[0].to_string(), told);
        assert!(RawExec(settings).admit("").is_ok());
        let (settings, wrong) = read(json!({"denied_host_uids": "all"}));
        assert_eq!(RawExec(settings).admit("").unwrap_err(), wrong[0].to_string());
    }
}
