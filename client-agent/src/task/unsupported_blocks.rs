//! Rejects tasks that use blocks which Drover does not support, instead of starting them without those features.

use model::Task;

use super::secret_blocks;

/// The error for a task with an unsupported block, if it has one.
pub fn refusal(task: &Task) -> Option<String> {
    let of_secret = |block: &model::job::Secret| {
        secret_blocks::refusal(task, block).map(|why| format!("secret {:?}: {why}", block.name))
    };
    task.secrets.iter().find_map(of_secret)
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
