//! Checks a task's driver and its `config` block.

use driver_options::{Checked, ConfigError, DRIVERS, Parsed, docker, exec, qemu, raw_exec};
use serde_json::Value;

use crate::{TaskReview, UPLOAD, foreign_word, suggestion};

/// Keys of a task that people put into its `config`.
const OF_TASK: [&str; 9] =
    ["artifact", "kill_timeout", "logs", "secret", "service", "template", "driver", "user", "volume_mount"];

impl TaskReview<'_, '_> {
    pub(crate) fn driver(&mut self) {
        let (task, driver) = (self.task, self.task.driver.as_str());
        if !DRIVERS.contains(&driver) {
            self.ports.may_all_be_used = true;
            // A word without quotes has a warning of its own.
            if task.proxy_for().is_none() && !driver.contains("${") {
                let offered = &DRIVERS[..DRIVERS.len() - 1];
                self.fatal(&["driver"], || {
                    format!(
                        "the driver {driver:?} is none of {}{}",
                        offered.join(", "),
                        suggestion(driver, DRIVERS)
                    )
                });
            }
            return;
        }
        let Checked { errors, rest } = driver_options::check(driver, &task.config);
        for error in &errors {
            self.fatal(&[&["config"], &error.path()[..]].concat(), || advised(error));
        }
        self.ports.may_all_be_used |= !errors.is_empty() || !matches!(rest, Parsed::Container(_));
        match rest {
            Parsed::Container(options) => {
                self.published_ports(&options);
                self.bare_volumes(&options);
                self.container(&options);
            }
            Parsed::Machine(config) => {
                config.ports.keys().for_each(|label| self.needs_port(label, true, &["config", "port_map"]));
                if let Err(why) = qemu::check_memory(task.resources.memory_mb) {
                    self.fatal(&["resources", "memory"], || why);
                }
            }
            Parsed::Other => {}
        }
        if !task.volume_mounts.is_empty() && !driver_options::mounts_volumes(driver) {
            self.fatal(&["volume_mount"], || {
                format!("the driver {driver} mounts no volumes; use {} or {}", exec::NAME, docker::NAME)
            });
        }
        self.command_line();
        self.shell_syntax();
        self.local_artifacts();
    }

    /// Without an option such as `-c`, no shell reads the arguments.
    fn shell_syntax(&mut self) {
        let config = &self.task.config;
        let args =
            config.get("args").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
        let has_shell = config.contains_key("entrypoint")
            || args.clone().any(|word| word.starts_with('-') && word.ends_with('c'));
        let is_variable =
            |word: &str| word.strip_prefix('$').is_some_and(|name| name.starts_with(char::is_uppercase));
        // These options usually take a separator.
        let is_operator = |before: &str, word: &str| {
            ["&&", "|", ">", ">>"].contains(&word) && !["-F", "-d", "-t"].contains(&before)
        };
        let mut pairs = std::iter::once("").chain(args.clone()).zip(args);
        if let Some((_, word)) =
            pairs.find(|(before, word)| !has_shell && (is_operator(before, word) || is_variable(word)))
        {
            self.warn(&["config", "args"], || {
                format!(
                    "{word:?} stays as it is written, because no shell reads args; write command = \"sh\" \
                     and args = [\"-c\", \"THE WHOLE LINE\"]"
                )
            });
        }
    }

    fn local_artifacts(&mut self) {
        for artifact in
            self.task.artifacts.iter().filter(|artifact| artifact.getter_source.starts_with(['.', '/']))
        {
            self.warn(&["artifact", "source"], || {
                format!(
                    "the node downloads an artifact, so {:?} must be a URL; {UPLOAD}",
                    artifact.getter_source
                )
            });
        }
    }

    /// No driver splits `command` at its spaces, but a path may have some, and an entrypoint may be a shell.
    fn command_line(&mut self) {
        let config = &self.task.config;
        let Some((program, rest)) =
            config.get("command").and_then(Value::as_str).and_then(|text| text.trim().split_once(' '))
        else {
            return;
        };
        let may_be_path = program.contains('/') && !rest.starts_with(['-', '/']) && rest.contains('/');
        let is_rendered = self.task.templates.iter().any(|block| config["command"] == block.dest_path);
        if !may_be_path
            && !is_rendered
            && !program.starts_with(['-', '$'])
            && !config.contains_key("entrypoint")
        {
            self.warn(&["config", "command"], || {
                format!(
                    "command is not split at its spaces; write command = {program:?}, and put each further \
                     word into the list args"
                )
            });
        }
    }
}

fn advised(error: &ConfigError) -> String {
    let text = error.to_string();
    match error {
        ConfigError::Unknown { at, option, known } if !text.ends_with('?') => match foreign_word(option) {
            _ if error.path().len() > 1 => format!("{text}; the block has {}", known.join(", ")),
            Some(advice) => format!("{text}; {advice}"),
            None if OF_TASK.contains(&option.as_str()) => {
                format!("{text}; it belongs in the task, beside config")
            }
            None if option == "image" && [exec::NAME, raw_exec::NAME].contains(&at.as_str()) => {
                format!("{text}; a container needs driver = \"docker\"")
            }
            None => text,
        },
        ConfigError::Type { option, expected: "a string", .. } if option == "command" => {
            format!("{text}; its arguments go into the list args")
        }
        _ => text,
    }
}
