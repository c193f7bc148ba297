//! Reads a token from an argument, a file or standard input, as editors and shells save it.
//!
//! No error quotes the input or the file's name, which may be a misplaced token.

use crate::session::terminal::Raw;
use gotext::text_file::{ReadError, TextFile};
use std::io::{self, IsTerminal, Read};
use thiserror::Error;

const BYTES_MAX: u64 = 64 * 1024;

#[derive(Debug, Error)]
pub enum SecretError {
    #[error("give the token either as an argument or with -token-file")]
    Twice,
    #[error("cannot read the token's file: {0}")]
    Unreadable(#[from] ReadError),
    #[error("the token is empty")]
    Empty,
    #[error("the input must hold one token and nothing else")]
    Several,
}

/// The words of the input, at least one, without quotes and comments. None if no input is given. `-` stands for
/// standard input in both places.
pub fn words(argument: Option<&str>, file: Option<&str>) -> Result<Vec<String>, SecretError> {
    match (argument, file) {
        (None, None) => Ok(Vec::new()),
        (Some(_), Some(_)) => Err(SecretError::Twice),
        (Some("-"), _) | (_, Some("-")) => read(&mut io::stdin().lock()),
        (Some(text), _) => read(&mut text.as_bytes()),
        (_, Some(path)) => read(&mut std::fs::File::open(path).map_err(ReadError::Io)?),
    }
}

/// Asks for a token at the terminal, which does not show it. So it is in no shell's history. `None` without a terminal.
pub(crate) fn ask(question: &str) -> Result<Option<Vec<String>>, SecretError> {
    let Some(_hidden) = io::stderr().is_terminal().then(Raw::without_echo).flatten() else { return Ok(None) };
    eprint!("{question}");
    let mut line = String::new();
    io::stdin().read_line(&mut line).map_err(ReadError::Io)?;
    if line.trim().is_empty() { Ok(None) } else { read(&mut line.as_bytes()).map(Some) }
}

fn read(from: &mut dyn Read) -> Result<Vec<String>, SecretError> {
    let text = TextFile::read(from, BYTES_MAX)?.into_ascii_format();
    let separates = |letter: char| !letter.is_ascii_graphic() || "\"'`".contains(letter);
    let lines = text.split(['\n', '\r']).filter_map(|line| line.split('#').next());
    let words = lines.flat_map(|line| line.split(separates)).filter(|word| !word.is_empty());
    Some(words.map(str::to_owned).collect::<Vec<_>>())
        .filter(|words| !words.is_empty())
        .ok_or(SecretError::Empty)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_read_however_it_was_saved() {
        let texts = ["a-1", "\u{feff}a-1\r\n", "\n \"a-1\"\u{a0}\n\n", "# for web\ra-1 # old\n", "“a-1”"];
        let wide: [&[u8]; 2] = [b"\xff\xfea\0-\x001\0\r\0\n\0", b"\xfe\xff\0a\0-\x001"];
        for mut bytes in texts.map(str::as_bytes).into_iter().chain(wide) {
            assert_eq!(read(&mut bytes).unwrap(), ["a-1"]);
        }
        assert!(matches!(words(Some(" \n"), None), Err(SecretError::Empty)));
        assert!(matches!(read(&mut io::repeat(0)), Err(SecretError::Unreadable(ReadError::TooLarge { .. }))));
    }
}
