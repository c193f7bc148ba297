//! The values of flags. Nomad parses the `Go…` types with custom functions. They report those functions' errors, and
//! such a boolean takes the next word as its value.

use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

/// The value of a flag that is no switch.
pub trait Value: Sized {
    /// The error follows `invalid value "…" for flag -name: `.
    fn parse(text: &str) -> Result<Self, GoError>;
}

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

/// Go's flag package gives no reason for its own types.
fn parse_error() -> GoError {
    GoError("parse error".to_owned())
}

macro_rules! values {
    ($($kind:ty),* => $error:expr) => {$(
        impl Value for $kind {
            fn parse(text: &str) -> Result<Self, GoError> {
                text.parse().map_err($error)
            }
        }
    )*};
}

values!(GoBool, GoUint, GoDuration => std::convert::identity);
values!(String, IpAddr, u16, i32, u32, i64, u64, usize => |_| parse_error());

impl Value for PathBuf {
    fn parse(text: &str) -> Result<PathBuf, GoError> {
        if text.is_empty() { Err(parse_error()) } else { Ok(text.into()) }
    }
}

/// A number of seconds, or a duration with units.
impl Value for Duration {
    fn parse(text: &str) -> Result<Duration, GoError> {
        if let Ok(seconds) = text.parse() {
            return Ok(Duration::from_secs(seconds));
        }
        let ns = u64::try_from(text.parse::<GoDuration>()?.0);
        ns.map(Duration::from_nanos).map_err(|_| GoError("the time is negative".to_owned()))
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
