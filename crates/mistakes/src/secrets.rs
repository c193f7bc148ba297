//! The `secret` blocks that no node accepts, and the variables that the others read.

use model::Task;
use model::job::{Secret, SecretProvider};
use serde_json::Value;

use crate::TaskReview;

/// A plugin runs as the agent's user, and these variables make a loader or an interpreter run other code. A `*` stands
/// for any rest of a name.
const RESERVED: &str = "LD_* PATH HOME SHELL ENV IFS CDPATH PS4 BASH* SHELLOPTS ZDOTDIR XDG_* GCONV_PATH \
                        GLIBC_* LOCPATH NLSPATH OPENSSL_* PYTHON* PERL* RUBY* GEM_* BUNDLE_* NODE_OPTIONS \
                        NODE_PATH JAVA_* _JAVA_* JDK_* CLASSPATH LUA_* PHP* DOTNET_* CORECLR_* GIT_* \
                        CURL_HOME";

/// The error for a task with such a block, if it has one.
pub fn refusal(task: &Task) -> Option<String> {
    task.secrets
        .iter()
        .find_map(|block| of_block(task, block).map(|why| format!("secret {:?}: {why}", block.name)))
}

impl TaskReview<'_, '_> {
    /// `keys` has what follows each `${secret.` of the task.
    pub(crate) fn secrets(&mut self, keys: &std::collections::BTreeMap<&str, Vec<&str>>) {
        let task = self.task;
        if let Some(why) = refusal(task) {
            self.fatal(&["secret"], || why);
        }
        for block in task.secrets.iter().filter(|block| block.provider == SecretProvider::Nomad) {
            let name = format!(
                "{}@{}",
                block.path,
                block.config.get("namespace").and_then(Value::as_str).unwrap_or_default()
            );
            let keys = keys.get(block.name.as_str()).map_or(&[][..], Vec::as_slice);
            self.reads(&name, true, keys, || [format!("secret:{}", block.name), "path".to_owned()]);
        }
    }
}

/// What a block asks for that is not built, if anything.
fn of_block(task: &Task, block: &Secret) -> Option<String> {
    let key = match &block.provider {
        SecretProvider::Nomad => "namespace",
        SecretProvider::Vault if task.vault.is_none() => {
            return Some("the provider vault needs a vault block".to_owned());
        }
        SecretProvider::Vault => "engine",
        _ if !block.config.is_empty() => return Some("a plugin takes env, and no config".to_owned()),
        _ => {
            let name = block.env.keys().find(|name| !may_set(name))?;
            return Some(format!("env cannot set {name:?}, because the plugin runs as the agent's user"));
        }
    };
    if !block.env.0.is_empty() {
        return Some("env is only for the providers of plugins".to_owned());
    }
    block.config.iter().find_map(|(name, value)| match value.as_str() {
        _ if name != key => Some(format!("config has the unknown key {name:?}")),
        None => Some(format!("{key} must be a text")),
        Some(engine) if key == "engine" && !["", "kv", "kv_v1", "kv_v2"].contains(&engine) => {
            Some(format!("the engine {engine:?} is not kv or kv_v2"))
        }
        Some(_) => None,
    })
}

/// True if a job may give a plugin an environment variable of this name.
fn may_set(name: &str) -> bool {
    let is_reserved =
        |pattern: &str| pattern.strip_suffix('*').map_or(pattern == name, |start| name.starts_with(start));
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte))
        && !RESERVED.split_whitespace().any(is_reserved)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn error_names_what_is_not_supported() {
        assert_eq!(refusal(&Task::default()), None);
        for (block, part) in [
            (json!({"Provider": "aws", "Config": {"a": "b"}}), "a plugin takes env, and no config"),
            (json!({"Provider": "nomad", "Env": {"A": "b"}}), "env is only for"),
            (json!({"Provider": "nomad", "Config": {"engine": "kv"}}), "unknown key \"engine\""),
            (json!({"Provider": "vault", "Config": {"engine": "pki"}}), "the engine \"pki\""),
        ] {
            let secrets = vec![serde_json::from_value(block).unwrap()].into();
            let task = Task { secrets, vault: Some(Default::default()), ..Task::default() };
            assert!(refusal(&task).unwrap().contains(part), "{part}");
        }
    }
}
