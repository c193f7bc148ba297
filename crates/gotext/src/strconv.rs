//! Go's `strconv`: which texts are booleans and decimal numbers, and the message for one that is not.
//!
//! Nomad passes these messages on to its clients, so the command line, the servers and the nodes all take them from here.

use std::fmt;
use std::num::{IntErrorKind, ParseIntError};
use std::str::FromStr;

/// A text that one of Go's functions refuses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    function: &'static str,
    text: String,
    /// The number is well formed, but too large.
    pub out_of_range: bool,
}

impl Error {
    /// The error of Go's `strconv.<function>` for `text`.
    pub fn new(function: &'static str, text: &str, out_of_range: bool) -> Self {
        Error { function, text: text.to_owned(), out_of_range }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = if self.out_of_range { "value out of range" } else { "invalid syntax" };
        write!(f, "strconv.{}: parsing {}: {why}", self.function, crate::quote(&self.text))
    }
}

impl std::error::Error for Error {}

/// Go's `ParseBool`. It refuses the empty text.
pub fn parse_bool(text: &str) -> Result<bool, Error> {
    match text {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Ok(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Ok(false),
        _ => Err(Error::new("ParseBool", text, false)),
    }
}

/// Like [`parse_bool`], for a parameter or variable whose empty text means `missing`.
pub fn parse_bool_or(text: &str, missing: bool) -> Result<bool, Error> {
    if text.is_empty() { Ok(missing) } else { parse_bool(text) }
}

/// Go's `Atoi`.
pub fn atoi(text: &str) -> Result<i64, Error> {
    decimal("Atoi", text)
}

/// Go's `ParseInt` with base 10 and 64 bits.
pub fn parse_int(text: &str) -> Result<i64, Error> {
    decimal("ParseInt", text)
}

/// Go's `ParseUint` with base 10 and 64 bits. Unlike Go, it accepts a leading `+`, as Drover's releases have.
pub fn parse_uint(text: &str) -> Result<u64, Error> {
    decimal("ParseUint", text)
}

fn decimal<T: FromStr<Err = ParseIntError>>(function: &'static str, text: &str) -> Result<T, Error> {
    text.parse().map_err(|error: ParseIntError| {
        let too_large = matches!(error.kind(), IntErrorKind::PosOverflow | IntErrorKind::NegOverflow);
        Error::new(function, text, too_large)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_and_messages_are_those_of_go() {
        assert_eq!(
            (parse_bool("T"), parse_bool("0"), parse_bool_or("", true)),
            (Ok(true), Ok(false), Ok(true))
        );
        assert_eq!((atoi("-7"), parse_uint("250")), (Ok(-7), Ok(250)));
        let large = "99999999999999999999";
        for (error, message) in [
            (parse_bool("tRue").unwrap_err(), r#"strconv.ParseBool: parsing "tRue": invalid syntax"#),
            (parse_bool("a\"\n").unwrap_err(), r#"strconv.ParseBool: parsing "a\"\n": invalid syntax"#),
            (parse_int("").unwrap_err(), r#"strconv.ParseInt: parsing "": invalid syntax"#),
            (parse_uint("-1").unwrap_err(), r#"strconv.ParseUint: parsing "-1": invalid syntax"#),
            (atoi(large).unwrap_err(), r#"strconv.Atoi: parsing "99999999999999999999": value out of range"#),
        ] {
            assert_eq!(error.to_string(), message);
        }
    }
}
