//! Words the "Did you mean" that follows an unknown command or flag.

use super::{Found, PROGRAM, help};
use crate::definition::Command;
use gotext::spelling::closest;
use strsim::osa_distance;

/// More commands than this are no help as a suggestion.
const COMMANDS_MAX: usize = 3;

/// The question for a word that names no command of `group`; `None` if nothing resembles it.
pub(super) fn command(root: &Command, group: &Found<'_>, word: &str) -> Option<String> {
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

/// The full names of all commands below `command` that are called `word`.
fn named(command: &Command, path: &str, word: &str) -> Vec<String> {
    let below = command.supported_subcommands().flat_map(|subcommand| {
        let path = format!("{path} {}", subcommand.name);
        if subcommand.name == word { vec![path] } else { named(subcommand, &path, word) }
    });
    below.collect()
}
