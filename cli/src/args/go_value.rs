//! Flag values that Nomad parses with custom functions. They report those functions' errors, and such a boolean takes
//! the next word as its value.

use std::fmt;
use std::str::FromStr;

/// The error text of the Go function.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct GoError(pub String);

/// A boolean that is written as a value: `-flag true`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GoBool(pub bool);

/// An unsigned integer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GoUint(pub u64);

/// A duration, in nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GoDuration(pub i64);

impl FromStr for GoBool {
    type Err = GoError;

    fn from_str(text: &str) -> Result<GoBool, GoError> {
        gotext::strconv::parse_bool(text).map(GoBool).map_err(|error| GoError(error.to_string()))
    }
}

impl FromStr for GoUint {
    type Err = GoError;

    fn from_str(text: &str) -> Result<GoUint, GoError> {
        gotext::strconv::parse_uint(text).map(GoUint).map_err(|error| GoError(error.to_string()))
    }
}

impl FromStr for GoDuration {
    type Err = GoError;

    fn from_str(text: &str) -> Result<GoDuration, GoError> {
        model::go_duration::parse(text).map(GoDuration).map_err(|error| GoError(error.to_string()))
    }
}

impl fmt::Display for GoDuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&model::go_duration::format(self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_and_errors_match_go() {
        assert_eq!("T".parse(), Ok(GoBool(true)));
        let fault = "maybe".parse::<GoBool>().unwrap_err().to_string();
        assert_eq!(fault, "strconv.ParseBool: parsing \"maybe\": invalid syntax");
        assert_eq!("250".parse(), Ok(GoUint(250)));
        for (text, why) in [("-1", "invalid syntax"), ("99999999999999999999", "value out of range")] {
            let fault = text.parse::<GoUint>().unwrap_err().to_string();
            assert_eq!(fault, format!("strconv.ParseUint: parsing {text:?}: {why}"));
        }
        assert_eq!("1m30s".parse::<GoDuration>().unwrap().to_string(), "1m30s");
        assert_eq!("x".parse::<GoDuration>().unwrap_err().to_string(), "time: invalid duration \"x\"");
    }
}
