//! `client.template`: how files of tasks are made.

use super::duration;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `template { function_denylist disable_file_sandbox wait wait_bounds }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Template {
    /// Functions that templates may not call.
    pub function_denylist: Vec<String>,
    /// Whether `file` reads files outside of the allocation's directory, with the agent's rights.
    #[serde(rename(serialize = "DisableSandbox"))]
    pub disable_file_sandbox: bool,
    /// How long changed data may settle before a template without its own `wait` is rendered again.
    pub wait: Wait,
    /// Limits of the `wait` that jobs ask for; zeros limit nothing.
    pub wait_bounds: Wait,
}

/// `wait { min max }`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Wait {
    /// Quiet time that ends the wait.
    #[serde(with = "duration")]
    pub min: Duration,
    /// Longest wait.
    #[serde(with = "duration")]
    pub max: Duration,
}

impl Default for Template {
    fn default() -> Self {
        Template {
            function_denylist: vec!["plugin".to_owned(), "writeToFile".to_owned()],
            disable_file_sandbox: false,
            wait: Wait::default(),
            wait_bounds: Wait::default(),
        }
    }
}
