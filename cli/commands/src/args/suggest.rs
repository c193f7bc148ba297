//! Words the "Did you mean" that follows an unknown command or flag.

use super::{Found, PROGRAM, help};
use crate::definition::Command;
use gotext::spelling::closest;
use model::shell::drover;
use strsim::osa_distance;

/// More commands than this are no help as a suggestion.
const COMMANDS_MAX: usize = 3;

/// The words of other tools, and the subcommand of `job` that does the same.
const HABITS: [(&[&str], &str); 6] = [
    (&["apply", "create", "deploy", "submit", "up", "update"], "run"),
    (&["describe", "get", "ps"], "status"),
    (&["rollback", "undo"], "revert"),
    (&["delete", "destroy", "down", "kill", "remove", "rm"], "stop"),
    (&["diff"], "plan"),
    (&["lint"], "validate"),
];

/// The question for a word that names no command of `group`; `None` if nothing resembles it.
pub(super) fn command(root: &Command, group: &Found<'_>, word: &str) -> Option<String> {
    let habit = HABITS.iter().find(|(words, _)| words.contains(&word));
    match (group.path.as_slice(), habit, word) {
        ([] | ["job"], Some((_, name)), _) | (["deployment"], Some((_, name @ "revert")), _) => {
            return Some(format!("Did you mean \"{}\"?", drover("job").with(name)));
        }
        ([], _, "secret" | "secrets") | (["var"], _, "set" | "add" | "create") => {
            return Some(format!("Did you mean \"{PROGRAM} var put\"?"));
        }
        (["var"], Some((_, "stop")), _) => return Some(format!("Did you mean \"{PROGRAM} var purge\"?")),
        ([] | ["job"], _, "build" | "image" | "images" | "pull" | "push") => {
            return Some("Use docker for images. A node pulls those that its tasks name.".to_owned());
        }
        ([], _, "compose" | "stack") => {
            return Some(format!(
                "Did you mean \"{PROGRAM} job run\", with a file from \"{PROGRAM} job init\"?"
            ));
        }
        ([], _, "ls" | "list") => return Some(format!("Did you mean \"{PROGRAM} job status\"?")),
        ([], _, "stats") => return Some(format!("Did you mean \"{PROGRAM} top\"?")),
        ([] | ["alloc"], _, "cp") => return Some(format!("Did you mean \"{PROGRAM} alloc fs\"?")),
        _ => {}
    }
    let names = group.subcommand_names();
    let names = || names.iter().map(String::as_str);
    let in_group = |name: &str| vec![format!("{} {name}", group.full_name())];
    let mut begun = names().filter(|name| word.len() > 1 && name.starts_with(word));
    let elsewhere = named(root, PROGRAM, word);
    // `restart` is more likely `job restart` than a mistyped `start`, but `jobs` is more likely `job`.
    let similar = closest(word, names()).filter(|name| elsewhere.is_empty() || osa_distance(word, name) == 1);
    let meant = match (word, similar, begun.next().filter(|_| begun.next().is_none())) {
        ("help", ..) => in_group("-help"),
        // `job status` and `node status` list, where other groups have `list`.
        ("list" | "ls", None, _) if !group.path.is_empty() => {
            in_group(["list", "status"].into_iter().find(|wanted| names().any(|name| name == *wanted))?)
        }
        (_, Some(name), _) | (_, None, Some(name)) => in_group(name),
        _ if (1..=COMMANDS_MAX).contains(&elsewhere.len()) => elsewhere,
        _ => return None,
    };
    Some(format!("Did you mean \"{}\"?", meant.join("\" or \"")))
}

/// The question for a flag that the command lacks; `None` if nothing resembles it.
pub(super) fn flag(command: &Command, name: &str) -> Option<String> {
    let names: Vec<String> = help::flags(command.flags).iter().map(|flag| flag.name()).collect();
    let meant = closest(name, names.iter().map(String::as_str))?;
    Some(format!("Did you mean -{meant}?"))
}

/// What stands for a flag of Docker's or of kubectl's.
pub(super) fn foreign_flag(command: &Command, name: &str) -> Option<String> {
    let has = |wanted: &str| help::flags(command.flags).iter().any(|flag| flag.name() == wanted);
    let same = [
        ("d", "detach"),
        ("follow", "f"),
        ("n", "namespace"),
        ("y", "yes"),
        ("rm", "purge"),
        ("H", "address"),
        ("o", "json"),
        ("format", "t"),
    ];
    if let Some((_, meant)) = same.iter().find(|(given, meant)| *given == name && has(meant)) {
        return Some(format!("Did you mean -{meant}?"));
    }
    let advice = match name {
        "a" | "all" if command.name == "status" => "The list has the stopped jobs too, without a flag.",
        _ if !has("var-file") => return None,
        "f" | "file" => "Give the job file without a flag.",
        "e" | "env" | "env-file" => {
            "A task's environment is in its env block. -var and -var-file set the file's variables."
        }
        "p" | "v" | "name" | "rm" | "it" | "restart" | "network" | "scale" | "build" => {
            "A container's settings are in the job file. \"drover job init\" writes an example."
        }
        _ => return None,
    };
    Some(advice.to_owned())
}

/// The full names of all commands below `command` that are called `word`.
fn named(command: &Command, path: &str, word: &str) -> Vec<String> {
    let below = command.supported_subcommands().flat_map(|subcommand| {
        let path = format!("{path} {}", subcommand.name);
        if subcommand.name == word { vec![path] } else { named(subcommand, &path, word) }
    });
    below.collect()
}
