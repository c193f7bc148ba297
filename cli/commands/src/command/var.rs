//! `var`: interact with variables.

mod get;
mod init;
mod list;
mod lock;
mod out;
mod purge;
mod put;
mod spec;

use crate::args::help_pointer;
use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::http::{ApiClient, HttpError, path_segment};
use crate::{output, view};
use api::variables::VariableDecrypted;

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        get::command(),
        put::command(),
        purge::command(),
        init::command(),
        lock::command(),
    ];
    Command::group("var", "Interact with variables", subcommands).completes(Completion::Ids(&["vars"]))
}

/// A usage error of a `var` subcommand.
fn usage(sentence: &str, command: &str) -> Failure {
    Failure::new(format!("{sentence}\n{}", help_pointer(&format!("var {command}"))))
}

fn path_of(path: &str) -> String {
    // Slashes in a variable's path are not escaped.
    let segments: Vec<String> = path.split('/').map(path_segment).collect();
    format!("/v1/var/{}", segments.join("/"))
}

/// Strips leading and trailing slashes and spaces.
fn trimmed(path: &str) -> &str {
    path.trim_matches([' ', '/'])
}

/// Rejects the wildcard namespace.
fn one_namespace(client: &ApiClient) -> Result<(), Failure> {
    match client.connection().namespace.as_str() {
        "*" => Err(Failure::new("The wildcard namespace (\"*\") is not valid for this command.")),
        _ => Ok(()),
    }
}

/// Formats a failed write as a check-and-set conflict or as the server's error.
fn conflict_or(error_prefix: &str, given: u64, error: &HttpError) -> Failure {
    let conflict = error
        .body_with_status(409)
        .and_then(|body| api::json::from_slice::<VariableDecrypted>(body.as_bytes()).ok());
    match conflict {
        // Servers show a locked variable with the index 0. Where that is the index given, only the lock can conflict.
        Some(stored) if given == 0 && stored.modify_index == 0 => Failure::new(format!(
            "{error_prefix}: the variable is locked; only the holder of the lock can change it until the lock is released or expires"
        )),
        Some(stored) => {
            let changed = output::absolute(stored.modify_time);
            Failure::new(view::var::conflict(given, stored.modify_index, &changed))
        }
        None => Failure::because(error_prefix, error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn paths_are_escaped_and_conflicts_reported() {
        assert_eq!(path_of(trimmed("/app/my db/")), "/v1/var/app/my%20db");
        let body = json!({"ModifyIndex": 389, "ModifyTime": 1_795_224_070_071_099_222_i64}).to_string();
        let error = HttpError::Status { code: 409, kind: model::ErrorCode::Other, body };
        let message = conflict_or("Error", 0, &error).message;
        assert!(message.starts_with("\nCheck-and-Set conflict\n\n    Your provided"), "{message}");
        let locked = HttpError::Status {
            code: 409,
            kind: model::ErrorCode::Other,
            body: "attempting to modify locked variable".to_owned(),
        };
        assert_eq!(
            conflict_or("Error creating variable", 0, &locked).message,
            "Error creating variable: Unexpected response code: 409 (attempting to modify locked variable)"
        );
    }
}
