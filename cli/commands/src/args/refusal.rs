//! The result of a command line that runs nothing: help or a usage error.

/// Output and exit status. Requested help has status 0.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Refusal {
    /// Includes the final line feed.
    pub stdout: String,
    /// Includes the final line feed.
    pub stderr: String,
    /// Follows `stderr` only on a terminal. Includes the final line feed.
    pub for_terminal: String,
    pub exit: u8,
}

impl Refusal {
    /// An error with status 1 and no help text.
    pub(crate) fn error(message: impl Into<String>) -> Refusal {
        let mut stderr = message.into();
        stderr.push('\n');
        Refusal { stderr, exit: 1, ..Refusal::default() }
    }

    /// Help that was requested (status 0) or is printed because no command was given (1, 127).
    pub(crate) fn help(text: String, exit: u8) -> Refusal {
        Refusal { stdout: text, exit, ..Refusal::default() }
    }

    /// A flag error on standard error, with the command's help on standard output.
    pub(crate) fn flags(message: impl Into<String>, help: String) -> Refusal {
        Refusal { stdout: help, ..Refusal::error(message) }
    }
}
