//! Mode and size of the local terminal.

use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};
use std::io::{IsTerminal, stdin, stdout};

/// Lines and columns to assume if the size is unknown.
pub const SIZE_DEFAULT: (u16, u16) = (24, 80);

/// A guard that keeps the terminal in raw mode and restores it on drop.
#[derive(Debug)]
pub struct Raw {
    before: Termios,
}

impl Raw {
    /// Enters raw mode. `None` if standard input is not a terminal.
    pub fn enter() -> Option<Raw> {
        Raw::with(Termios::make_raw)
    }

    /// Only hides what is typed, up to the line's end.
    pub fn without_echo() -> Option<Raw> {
        Raw::with(|mode| {
            mode.local_modes = mode.local_modes.difference(LocalModes::ECHO) | LocalModes::ECHONL
        })
    }

    fn with(change: impl FnOnce(&mut Termios)) -> Option<Raw> {
        let before = tcgetattr(stdin()).ok()?;
        let mut changed = before.clone();
        change(&mut changed);
        tcsetattr(stdin(), OptionalActions::Now, &changed).ok()?;
        Some(Raw { before })
    }
}

impl Drop for Raw {
    fn drop(&mut self) {
        // The terminal may have been closed.
        let _gone = tcsetattr(stdin(), OptionalActions::Now, &self.before);
    }
}

/// Whether standard input and output are both terminals.
pub fn is_interactive() -> bool {
    stdin().is_terminal() && stdout().is_terminal()
}

/// Lines and columns, if known.
pub fn size() -> Option<(u16, u16)> {
    let size = tcgetwinsize(stdout()).or_else(|_| tcgetwinsize(stdin())).ok()?;
    (size.ws_row > 0 && size.ws_col > 0).then_some((size.ws_row, size.ws_col))
}
