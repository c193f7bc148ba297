//! Durations in configuration: Go's notation (`"1h30m"`). Only 0 needs no unit.
//!
//! Written back as integer nanoseconds, which is how the agent's own configuration is shown over the API. Negative
//! durations are refused here, so that no reader has to think about them.

use serde::{Deserializer, Serializer, de};
use std::fmt;
use std::time::Duration;

/// The error about a bare number.
pub(crate) const NO_UNIT: &str = "a duration needs a unit, as in \"60s\"";

/// For `#[serde(with = "duration")]` on a `Duration`.
pub(crate) fn serialize<S: Serializer>(value: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_i64(i64::try_from(value.as_nanos()).unwrap_or(i64::MAX))
}

/// For `#[serde(with = "duration")]` on a `Duration`.
pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    deserializer.deserialize_any(DurationVisitor)
}

/// For the keys that Nomad shows in Go's notation, and as an empty text when they are not set.
pub(crate) fn as_text<S: Serializer>(value: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    let text = model::go_duration::format(i64::try_from(value.as_nanos()).unwrap_or(i64::MAX));
    serializer.serialize_str(if value.is_zero() { "" } else { &text })
}

struct DurationVisitor;

impl de::Visitor<'_> for DurationVisitor {
    type Value = Duration;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a duration such as \"30s\"")
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<Duration, E> {
        if number == 0 { Ok(Duration::ZERO) } else { Err(E::custom(NO_UNIT)) }
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Duration, E> {
        let ns = model::go_duration::parse(text).map_err(E::custom)?;
        let negative = |_| E::custom(format!("a duration cannot be negative ({ns} ns)"));
        u64::try_from(ns).map(Duration::from_nanos).map_err(negative)
    }
}

/// The same for `Option<Duration>`; an absent one is written as 0, as Go shows an unset duration.
pub(crate) mod option {
    use super::{Deserializer, Duration, DurationVisitor, Serializer};

    pub(crate) fn serialize<S: Serializer>(
        value: &Option<Duration>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        super::serialize(&value.unwrap_or_default(), serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Duration>, D::Error> {
        deserializer.deserialize_any(DurationVisitor).map(Some)
    }
}
