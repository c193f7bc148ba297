//! Standard output and standard error of the commands, with color support.
//!
//! A closed output ends the command silently, as a pipe into `head` expects.

use crate::args::{Connection, General};
use crate::http::{ApiClient, HttpError};
use crate::output::{Paint, screened};
use std::io::{BufRead, IsTerminal, Write};
use thiserror::Error;

/// A command's error message and exit status.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{message}")]
pub struct Failure {
    /// For standard error, without a line feed at the end.
    pub message: String,
    pub exit: u8,
}

const NEEDS_TLS: &str = "\nThis agent uses TLS. Save a connection with \"drover context add\", or set NOMAD_ADDR to an https:// address.";

impl Failure {
    /// A failure with status 1.
    pub fn new(message: impl Into<String>) -> Failure {
        Failure { message: message.into(), exit: 1 }
    }

    /// An HTTP error with a prefix, which follows Nomad's wording.
    pub fn because(error_prefix: &str, error: &HttpError) -> Failure {
        let needs_tls =
            error.body_with_status(400).is_some_and(|body| body.contains("HTTP request to an HTTPS server"));
        let hint = if needs_tls { NEEDS_TLS } else { "" };
        Failure::new(format!("{error_prefix}: {error}{hint}"))
    }
}

/// Standard output or standard error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stream {
    Out,
    Err,
}

impl Stream {
    /// As the logs API spells it.
    pub fn name(self) -> &'static str {
        match self {
            Stream::Out => "stdout",
            Stream::Err => "stderr",
        }
    }
}

/// A command's output streams.
#[derive(Debug, Clone, Copy)]
pub struct Console {
    color: bool,
    terminal: bool,
}

impl Console {
    /// A console with color as set by flags and environment.
    pub fn of(general: &General) -> Console {
        let terminal = std::io::stdout().is_terminal();
        Console { color: general.color(terminal, environment), terminal }
    }

    /// A console without color, for tests and commands without general flags.
    pub fn plain() -> Console {
        Console { color: false, terminal: false }
    }

    /// Whether standard output is a terminal, so that lines can be redrawn.
    pub fn terminal(self) -> bool {
        self.terminal
    }

    /// The painter for this console's color setting.
    pub fn paint(self) -> Paint {
        Paint::new(self.color)
    }

    /// Prints text and a line feed to standard output, with control characters escaped that are no layout.
    pub fn line(self, text: impl AsRef<str>) {
        self.raw_line(screened(text.as_ref(), self.paint()));
    }

    /// Like [`Console::line`], without the line feed.
    pub fn text(self, text: &str) {
        self.write(screened(text, self.paint()).as_bytes());
    }

    /// Prints JSON, or what a template has made, as it is.
    pub fn raw_line(self, text: impl AsRef<str>) {
        self.write(format!("{}\n", text.as_ref()).as_bytes());
    }

    /// Writes raw bytes to standard output.
    pub fn write(self, bytes: &[u8]) {
        if !self.put(bytes) {
            std::process::exit(0);
        }
    }

    /// Like [`Console::write`], for a command that has to clean up before it ends.
    pub fn try_write(self, bytes: &[u8]) -> std::io::Result<()> {
        let mut stdout = std::io::stdout().lock();
        stdout.write_all(bytes).and_then(|()| stdout.flush())
    }

    /// Returns false if the reader has closed the pipe. Any other failure, such as a full disk, ends the command.
    fn put(self, bytes: &[u8]) -> bool {
        match self.try_write(bytes) {
            Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
                self.error(format!("Error writing the output: {error}"));
                std::process::exit(1)
            }
            written => written.is_ok(),
        }
    }

    /// Writes a task's bytes as they are. A closed output does not end the command, which still owes the task's status.
    pub fn pass_on(self, stream: Stream, bytes: &[u8]) {
        let _unread = match stream {
            Stream::Out => self.put(bytes),
            Stream::Err => std::io::stderr().write_all(bytes).is_ok(),
        };
    }

    /// Prints a line to standard error.
    pub fn error(self, text: impl AsRef<str>) {
        // If this fails, the exit status still reports the error.
        let _unread = writeln!(std::io::stderr().lock(), "{}", screened(text.as_ref(), self.paint()));
    }

    /// Prompts for confirmation. On "no", prints `cancelled` and returns `false`. An unrecognized answer is an error.
    pub fn confirm(self, question: &str, cancelled: &str) -> Result<bool, Failure> {
        self.text(&format!("{question} [y/N] "));
        let mut answer = String::new();
        std::io::stdin()
            .lock()
            .read_line(&mut answer)
            .map_err(|e| Failure::new(format!("Failed to parse answer: {e}")))?;
        match answer.trim() {
            "y" => Ok(true),
            "" | "n" | "N" => {
                self.line(cancelled);
                Ok(false)
            }
            "Y" => {
                self.line("For confirmation, an exact ‘y’ is required.");
                Ok(false)
            }
            _ => Err(Failure::new("No confirmation detected. For confirmation, an exact 'y' is required.")),
        }
    }

    /// A heading: bold where colors are allowed.
    pub fn heading(self, text: &str) -> String {
        if self.color {
            // Nomad resets twice, and some scripts compare colored output.
            format!("\u{1b}[1m{text}\u{1b}[0m\u{1b}[0m")
        } else {
            text.to_owned()
        }
    }

    /// A heading and its body, with the second reset after the body, as Nomad prints deployments.
    pub fn heading_with(self, text: &str, body: &str) -> String {
        if self.color {
            format!("\u{1b}[1m{text}\u{1b}[0m\n{body}\u{1b}[0m")
        } else {
            format!("{text}\n{body}")
        }
    }
}

/// A client for the general flags of a command.
pub fn client(general: &General) -> Result<ApiClient, Failure> {
    ApiClient::new(connection(general)?)
        .map_err(|error| Failure::because("Error initializing client", &error))
}

/// The settings from a command's general flags, the environment and the context in use.
pub fn connection(general: &General) -> Result<Connection, Failure> {
    Ok(crate::context::connection(general, &environment)?)
}

/// An environment variable, if it is set and valid UTF-8.
pub fn environment(name: &str) -> Option<String> {
    std::env::var(name).ok()
}
