//! `operator root keyring rotate`: create a new root key.

use crate::args::General;
use crate::command::shared::now_ns;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::keyring::Rotated;
use serde_json::json;

flags! {
    #[derive(Debug)]
    struct KeyringRotate {
        general: General,
        /// Re-encrypt all variables and the secrets of tokens with the new key
        full: bool,
        /// Activate the key immediately. This is the default
        now: bool,
        /// Publish the key now, and activate it after this time
        prepublish: Option<String> = value("duration"),
        /// Display full information
        verbose: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("rotate", "Create a new root key", run)
        .example("-full")
        .arity(Arity::exactly(0, "This command requires no arguments."))
}

async fn run(args: &KeyringRotate, console: Console) -> Result<u8, Failure> {
    let mut query = Vec::new();
    if args.full {
        query.push(("full", "true"));
    }
    let publish;
    if let Some(text) = args.prepublish.as_deref().filter(|text| !text.is_empty()) {
        if args.now {
            return Err(Failure::new("Only one of -now and -prepublish can be used"));
        }
        let ns = model::go_duration::parse(text)
            .map_err(|error| Failure::new(format!("Failed to parse -prepublish {text:?}: {error}")))?;
        if ns < 0 {
            return Err(Failure::new("-prepublish cannot be negative"));
        }
        publish = now_ns().saturating_add(ns).to_string();
        query.push(("publish_time", &publish));
    }
    let (answer, _) = client(&args.general)?
        .put::<_, Rotated>("/v1/operator/keyring/rotate", &query, &json!(null))
        .await
        .map_err(|e| Failure::because("error", &e))?;
    console.line(view::operator::keys(answer.key.as_slice(), args.verbose));
    Ok(0)
}
