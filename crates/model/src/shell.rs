//! Writes the commands that Drover suggests. A user pastes them into a shell, and another team may have chosen the
//! names in them. So a name is always one word, is never taken for a flag, and has no control character.
//!
//! The suite `arch` refuses a format string that puts a value into such a command.

use std::fmt::{self, Display};

use crate::id::DEFAULT_NAMESPACE;

/// A command line. Only literals go into it unquoted, and its flags precede its arguments in whichever order they were
/// added. In a sentence it belongs between backticks, which are the only quotation marks that it never contains.
#[derive(Debug, Clone)]
#[must_use]
pub struct Suggestion {
    /// The program, the subcommands and the flags, quoted.
    head: String,
    /// Not quoted yet.
    arguments: Vec<String>,
}

/// Begins a command, as in `drover("job stop").namespace(&job.namespace).argument(&job.id)`.
pub fn drover(words: &'static str) -> Suggestion {
    Suggestion::of_program("drover").with(words)
}

impl Suggestion {
    /// Begins a command for a binary that the user has called by this name or path.
    pub fn of_program(program: &str) -> Suggestion {
        Suggestion { head: word(program), arguments: Vec::new() }
    }

    /// Adds subcommands, or flags without a variable part.
    pub fn with(mut self, words: &'static str) -> Suggestion {
        if !words.is_empty() {
            self.head = format!("{} {words}", self.head);
        }
        self
    }

    /// Adds a flag with its value. They are one word if `name` ends with `=`, or if the value begins with a dash.
    pub fn flag(mut self, name: &'static str, value: impl Display) -> Suggestion {
        let value = value.to_string();
        let separator = match (name.ends_with('='), value.starts_with('-')) {
            (true, _) => "",
            (false, true) => "=",
            (false, false) => " ",
        };
        self.head = format!("{} {name}{separator}{}", self.head, word(&value));
        self
    }

    /// Adds `-namespace`, unless it is the default one.
    pub fn namespace(self, namespace: &str) -> Suggestion {
        if ["", DEFAULT_NAMESPACE].contains(&namespace) { self } else { self.flag("-namespace=", namespace) }
    }

    pub fn argument(mut self, value: impl Display) -> Suggestion {
        self.arguments.push(value.to_string());
        self
    }

    pub fn arguments(self, values: impl IntoIterator<Item: Display>) -> Suggestion {
        values.into_iter().fold(self, Suggestion::argument)
    }
}

impl Display for Suggestion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.head)?;
        // Flags may also follow arguments, so a dash matters in any of them. A lone dash is no flag.
        if self.arguments.iter().any(|argument| argument.starts_with('-') && argument != "-") {
            f.write_str(" --")?;
        }
        self.arguments.iter().try_for_each(|argument| write!(f, " {}", word(argument)))
    }
}

/// The text as one word for a shell, for a command of another program or for a single flag.
pub fn word(text: &str) -> String {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_./=:,@%+".contains(letter);
    // zsh replaces a word that begins with `=` by the path of a program.
    if !text.is_empty() && !text.starts_with('=') && text.chars().all(is_plain) {
        text.to_owned()
    } else if text.chars().all(stands_in_quotes) {
        format!("'{}'", text.replace('\'', r"'\''"))
    } else {
        printed_by_the_shell(text)
    }
}

/// A backtick would seem to end the command in its sentence, and in fish a backslash can hide the closing quote.
fn stands_in_quotes(letter: char) -> bool {
    match letter {
        '`' | '\\' => false,
        ' '..='~' => true,
        _ => gotext::is_printed(letter),
    }
}

/// Has `printf` make the text from octal escapes, because dash lacks `$'…'`.
fn printed_by_the_shell(text: &str) -> String {
    let body = text.trim_end_matches('\n');
    let escape = |byte: u8| match byte.is_ascii_alphanumeric() || b"_./=:,@+ ".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("\\{byte:03o}"),
    };
    // A substitution drops the line feeds at its end. The third character of a shell's `IFS` is one.
    let line_feeds = "${IFS#??}".repeat(text.len() - body.len());
    format!("\"$(printf '{}'){line_feeds}\"", body.bytes().map(escape).collect::<String>())
}
