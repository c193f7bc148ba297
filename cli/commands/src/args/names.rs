//! Resolves the first words of a line to a command, through groups and aliases.

use super::PROGRAM;
use crate::definition::Command;

/// The innermost command or group that a line names.
pub struct Found<'a> {
    pub command: &'a Command,
    /// Canonical names, outermost group first. Empty for the root.
    pub path: Vec<&'static str>,
    /// The words after the names.
    pub rest: Vec<String>,
}

pub(crate) fn resolve<'a>(root: &'a Command, words: &[String]) -> Found<'a> {
    if let Some((first, rest)) = words.split_first()
        && let Some(found) = find_alias(root, first)
    {
        return Found { rest: rest.to_vec(), ..found };
    }
    let (mut command, mut path) = (root, Vec::new());
    for word in words {
        let Some(next) = command.subcommands.iter().find(|next| next.name == word) else { break };
        path.push(next.name);
        command = next;
    }
    Found { command, rest: words[path.len()..].to_vec(), path }
}

impl Found<'_> {
    /// The program's name and the path, such as `drover job run`.
    pub(super) fn full_name(&self) -> String {
        [&[PROGRAM], self.path.as_slice()].concat().join(" ")
    }

    /// The names that completion offers in this group. The top level includes aliases.
    pub(crate) fn subcommand_names(&self) -> Vec<String> {
        let mut names: Vec<&str> = self.command.supported_subcommands().map(|command| command.name).collect();
        if self.path.is_empty() {
            names.extend(aliases(self.command));
        }
        names.into_iter().map(str::to_owned).collect()
    }

    pub(super) fn deprecation_warning(&self, words: &[String]) -> Option<String> {
        let alias = words.first().filter(|first| self.command.deprecated_alias == Some(first.as_str()))?;
        let (used, path) = (super::command_named(alias), self.path.join(" "));
        Some(format!(
            "WARNING! The \"{used}\" command is deprecated. Please use \"{PROGRAM}\n{path}\" instead. This \
             command will be removed a later version of\nNomad.\n"
        ))
    }
}

fn find_alias<'a>(command: &'a Command, alias: &str) -> Option<Found<'a>> {
    if [command.alias, command.deprecated_alias].contains(&Some(alias)) {
        return Some(Found { command, path: Vec::new(), rest: Vec::new() });
    }
    command.subcommands.iter().find_map(|subcommand| {
        let mut found = find_alias(subcommand, alias)?;
        found.path.insert(0, subcommand.name);
        Some(found)
    })
}

fn aliases(command: &Command) -> Vec<&'static str> {
    command.subcommands.iter().flat_map(aliases).chain(command.alias).collect()
}
