//! A rule for a command's number of arguments. Its options reproduce the irregularities of Nomad's errors.

use crate::args::{Refusal, help_pointer};
use std::ops::RangeInclusive;

pub struct Arity {
    allowed: RangeInclusive<usize>,
    message: String,
    help: Help,
    exit: u8,
}

/// The help text that the error recommends.
enum Help {
    Own,
    Of(&'static str),
    None,
}

impl Arity {
    pub fn none() -> Arity {
        Arity::exactly(0, "This command takes no arguments")
    }

    pub fn one(placeholder: &str) -> Arity {
        Arity::exactly(1, &format!("This command takes one argument: {placeholder}"))
    }

    pub fn exactly(count: usize, message: &str) -> Arity {
        Arity::between(count, count, message)
    }

    pub fn at_least(min: usize, message: &str) -> Arity {
        Arity::between(min, usize::MAX, message)
    }

    pub fn at_most(max: usize, message: &str) -> Arity {
        Arity::between(0, max, message)
    }

    pub fn between(min: usize, max: usize, message: &str) -> Arity {
        Arity { allowed: min..=max, message: message.to_owned(), help: Help::Own, exit: 1 }
    }

    /// Recommends the help of another command.
    pub fn help_of(self, command: &'static str) -> Arity {
        Arity { help: Help::Of(command), ..self }
    }

    pub fn without_help(self) -> Arity {
        Arity { help: Help::None, ..self }
    }

    /// Sets the exit status of the error. A few Nomad commands exit with 0 after rejecting their arguments.
    pub fn exit_status(self, exit: u8) -> Arity {
        Arity { exit, ..self }
    }

    /// Checks the number of arguments given to the command at `path`.
    pub(crate) fn check(&self, path: &str, count: usize) -> Result<(), Refusal> {
        if self.allowed.contains(&count) {
            return Ok(());
        }
        let message = match self.help {
            Help::Own => format!("{}\n{}", self.message, help_pointer(path)),
            Help::Of(other) => format!("{}\n{}", self.message, help_pointer(other)),
            Help::None => self.message.clone(),
        };
        Err(Refusal { exit: self.exit, ..Refusal::error(message) })
    }
}
