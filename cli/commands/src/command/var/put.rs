//! `var put`: create or update a variable.

use super::out::{self, VarOut};
use super::spec::{self, is_reference};
use super::{conflict_or, one_namespace, path_of, trimmed, usage};
use crate::args::General;
use crate::command::shared::{decode, parse_index};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, HttpError};
use api::variables::VariableDecrypted;
use serde_json::Value;
use std::io::IsTerminal;

const ERROR_PREFIX: &str = "Error creating variable";
/// Each conflict means that another writer has succeeded, so this many can merge at once.
const MERGE_ATTEMPTS: usize = 32;

flags! {
    #[derive(Debug)]
    struct VarPut {
        general: General,
        /// Write the variable only if its modify index matches. With 0, it must not exist yet
        check_index: Option<String> = value("index"),
        /// Write the variable regardless of its modify index
        force: bool,
        /// Format of input without a known file extension: hcl or json. Default json
        input: Option<String> = named("in").value("format"),
        /// Keep the keys that are not given. An empty value removes a key. Without it, all keys are replaced
        merge: bool,
        out: VarOut,
        /// Print progress to standard error
        verbose: bool,
        /// A path or a file, then items.
        arguments: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("put", "Create or update a variable", run)
        .usage(
            "[options] <variable spec file reference>\n\
                                [options] <path to store variable> [<variable spec file reference>] \
                                [<key>=<value>]...",
        )
        .note("The command prints the variable's items only if you give -out.")
        .example("nomad/jobs/web user=shop password=swordfish")
        .arity(Arity::at_least(1, "Not enough arguments (expected >1, got 0)"))
}

async fn run(args: &VarPut, console: Console) -> Result<u8, Failure> {
    if let [only] = args.arguments.as_slice()
        && !is_reference(only)
    {
        return Err(usage("Must supply data", "put"));
    }
    spec::Syntax::named(args.input.as_deref()).map_err(|why| usage(&why, "put"))?;
    let form = out::Form::of(&args.out, console, out::ONE).map_err(|why| usage(&why, "put"))?;
    let check = args.check_index.as_deref().filter(|text| !text.is_empty());
    let check = check.map(|text| parse_index("check-index", text)).transpose()?;
    let client = client(&args.general)?;
    one_namespace(&client)?;
    let mut variable = build_variable(&args.arguments, args.input.as_deref()).map_err(Failure::new)?;
    let flagged = &client.connection().namespace;
    if !flagged.is_empty() && variable.namespace != *flagged {
        variable.namespace.clone_from(flagged);
        variable.modify_index = 0;
    }
    let say = |text: String| {
        if args.verbose {
            console.error(text);
        }
    };
    let path = variable.path.clone();
    say(format!("Writing to path {path:?}"));
    let written = if args.merge {
        write_merged(&client, &mut variable, &args.arguments, check).await?
    } else {
        let index = check.unwrap_or(variable.modify_index);
        write(&client, &variable, (!args.force).then_some(index)).await.map_err(|error| {
            let mut failure = conflict_or(ERROR_PREFIX, index, &error);
            failure.message.extend(loss(&error, &variable));
            failure
        })?
    };
    let warnings = spec::warnings(&variable);
    if !warnings.is_empty() {
        console.error(warnings);
    }
    let written: VariableDecrypted = decode(ERROR_PREFIX, &written)?;
    // The output lands in a pipeline's log or a terminal's history, and -merge would also show the stored values.
    let shows_items = args.out.out.as_deref().is_some_and(|out| !out.is_empty());
    // Without -merge, scripts get Nomad's word for every write.
    let verb = if args.merge && variable.modify_index > 0 { "Updated" } else { "Created" };
    let done = format!("{verb} variable {path:?} with modify index {}", written.modify_index);
    if form == out::Form::None || !shows_items && console.terminal() {
        console.line(done);
    } else if shows_items {
        say(done);
        out::print(console, &form, &written)?;
    } else {
        say(done);
        console.raw_line(crate::view::var::json_without_items(&written));
    }
    Ok(0)
}

/// With an `index`, the write succeeds only if the stored variable has that modify index.
async fn write(
    client: &ApiClient,
    variable: &VariableDecrypted,
    index: Option<u64>,
) -> Result<Value, HttpError> {
    let index = index.map(|index| index.to_string());
    let condition = index.as_deref().map(|index| ("cas", index));
    let (written, _) = client.put(&path_of(&variable.path), condition.as_slice(), variable).await?;
    Ok(written)
}

/// Merges again after a conflict, unless the user has asked for one index. `variable` becomes what was sent last.
async fn write_merged(
    client: &ApiClient,
    variable: &mut VariableDecrypted,
    arguments: &[String],
    check_index: Option<u64>,
) -> Result<Value, Failure> {
    let given = variable.items.clone();
    for _ in 0..MERGE_ATTEMPTS {
        variable.items.clone_from(&given);
        merge(client, variable, arguments).await?;
        let index = check_index.unwrap_or(variable.modify_index);
        match write(client, variable, Some(index)).await {
            Ok(written) => return Ok(written),
            Err(error) if check_index.is_none() && error.body_with_status(409).is_some() => {}
            Err(error) => return Err(conflict_or(ERROR_PREFIX, index, &error)),
        }
    }
    Err(Failure::new("The variable is locked, or keeps changing. Run the command again."))
}

/// Adds the stored keys that the arguments do not name, and makes the write depend on the version that has them.
async fn merge(
    client: &ApiClient,
    variable: &mut VariableDecrypted,
    arguments: &[String],
) -> Result<(), Failure> {
    let stored = match client
        .in_namespace(&variable.namespace)
        .get_typed::<VariableDecrypted>(&path_of(&variable.path), &[])
        .await
    {
        Ok((stored, _)) => stored,
        Err(error) if error.is_not_found() => VariableDecrypted::default(),
        Err(error) => return Err(Failure::because("Error reading the variable for -merge", &error)),
    };
    let mut items = stored.items.unwrap_or_default();
    for (key, _) in arguments.iter().filter_map(|argument| argument.split_once('=')) {
        items.remove(key);
    }
    items.extend(variable.items.take().unwrap_or_default());
    variable.items = Some(items);
    variable.modify_index = stored.modify_index;
    Ok(())
}

/// Says what the `-force` would delete that a conflict advises. A script that writes no new key gets only Nomad's text.
fn loss(error: &HttpError, new: &VariableDecrypted) -> Option<String> {
    let stored: VariableDecrypted = api::json::from_slice(error.body_with_status(409)?.as_bytes()).ok()?;
    let (old, new) = (stored.items.unwrap_or_default(), new.items.as_ref()?);
    let lost = Vec::from_iter(old.keys().filter(|key| !new.contains_key(*key)));
    let is_told = std::io::stderr().is_terminal() || new.keys().any(|key| !old.contains_key(key));
    let which = if lost.is_empty() { String::new() } else { format!(", and so removes {lost:?}") };
    (is_told && stored.modify_index > 0).then(|| {
        format!("\nHint: that replaces all keys{which}. To keep the other keys, use -merge instead.")
    })
}

/// Builds the variable from the arguments. A path argument overrides a different path in the file and resets the modify
/// index.
fn build_variable(arguments: &[String], input: Option<&str>) -> Result<VariableDecrypted, String> {
    let (mut path, mut rest) = (None, arguments);
    if let [first, more @ ..] = rest
        && !is_reference(first)
    {
        (path, rest) = (Some(trimmed(first).to_owned()), more);
    }
    let mut variable = VariableDecrypted::default();
    if let [reference, more @ ..] = rest
        && is_reference(reference)
    {
        (variable, rest) = (spec::read(reference, input)?, more);
    }
    if let Some(path) = path.filter(|path| *path != variable.path) {
        (variable.path, variable.modify_index) = (path, 0);
    }
    spec::set_items(&mut variable, rest).map_err(|why| format!("Failed to parse K=V data: {why}"))?;
    Ok(variable)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::parsed;

    #[test]
    fn path_and_item_arguments_override_the_file() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("s.json");
        std::fs::write(&file, r#"{"Path": "in/file", "ModifyIndex": 9, "Items": {"a": "1", "b": "2"}}"#)
            .unwrap();
        let reference = format!("@{}", file.display());
        let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();

        let plain = build_variable(&words(&[&reference]), None).unwrap();
        assert_eq!((plain.path.as_str(), plain.modify_index), ("in/file", 9));
        let moved = build_variable(&words(&["/else/where", &reference, "a=", "c=3"]), None).unwrap();
        assert_eq!((moved.path.as_str(), moved.modify_index), ("else/where", 0));
        assert_eq!(moved.items.unwrap().into_keys().collect::<Vec<_>>(), ["b", "c"]);
        let bad = build_variable(&words(&["p", "novalue"]), None).unwrap_err();
        assert_eq!(
            bad,
            "Failed to parse K=V data: invalid key/value pair \"novalue\": format must be key=value"
        );
    }

    #[test]
    fn a_dash_is_an_argument() {
        let put: VarPut = parsed("var put -in hcl -force -");
        assert_eq!(
            (put.input.as_deref(), put.force, put.arguments.as_slice()),
            (Some("hcl"), true, &["-".to_owned()][..])
        );
    }
}
