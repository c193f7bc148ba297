//! `var`: interact with variables.

mod get;
mod init;
mod list;
mod lock;
mod out;
mod purge;
mod put;
mod spec;

use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::http::{ApiClient, path_segment};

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

/// A mistake in the flags, with the help that is recommended.
fn usage(sentence: &str, command: &str) -> Failure {
    Failure::new(format!("{sentence}\nFor additional help try 'drover var {command} -help'"))
}

fn path_of(path: &str) -> String {
    // Slashes in a path of a variable are slashes of the URL.
    let segments: Vec<String> = path.split('/').map(path_segment).collect();
    format!("/v1/var/{}", segments.join("/"))
}

/// A path as it is stored: without slashes around it.
fn trimmed(path: &str) -> &str {
    path.trim_matches([' ', '/'])
}

/// Variables lie in one namespace.
fn one_namespace(client: &ApiClient) -> Result<(), Failure> {
    match client.connection().namespace.as_str() {
        "*" => Err(Failure::new("The wildcard namespace (\"*\") is not valid for this command.")),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn paths_and_conflicts() {
        assert_eq!(path_of(trimmed("/app/my db/")), "/v1/var/app/my%20db");
        let body = json!({"ModifyIndex": 389, "ModifyTime": 1_795_224_070_071_099_222_i64}).to_string();
        let error = HttpError::Status { code: 409, body };
        let message = conflict_or("Error", 0, &error).message;
        assert!(message.starts_with("\nCheck-and-Set conflict\n\n    Your provided"), "{message}");
        let locked = HttpError::Status { code: 409, body: "attempting to modify locked variable".to_owned() };
        assert_eq!(
            conflict_or("Error creating variable", 0, &locked).message,
            "Error creating variable: Unexpected response code: 409 (attempting to modify locked variable)"
        );
    }
}
