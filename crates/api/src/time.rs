//! Times and durations on the wire.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

pub use model::wire::Ns;

/// A duration encoded as a Go string (`"24h0m0s"`) and decoded from that or from nanoseconds. An empty string is 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct GoDuration(pub i64);

impl Serialize for GoDuration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&model::go_duration::format(self.0))
    }
}

impl<'de> Deserialize<'de> for GoDuration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;
        impl de::Visitor<'_> for Visitor {
            type Value = GoDuration;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("time.Duration")
            }
            fn visit_i64<E: de::Error>(self, ns: i64) -> Result<GoDuration, E> {
                Ok(GoDuration(ns))
            }
            fn visit_u64<E: de::Error>(self, ns: u64) -> Result<GoDuration, E> {
                let ns = i64::try_from(ns);
                ns.map(GoDuration).map_err(|_| E::custom("time: invalid duration"))
            }
            fn visit_f64<E: de::Error>(self, ns: f64) -> Result<GoDuration, E> {
                Ok(GoDuration(ns as i64))
            }
            fn visit_str<E: de::Error>(self, text: &str) -> Result<GoDuration, E> {
                if text.is_empty() {
                    return Ok(GoDuration(0));
                }
                model::go_duration::parse(text).map(GoDuration).map_err(E::custom)
            }
        }
        deserializer.deserialize_any(Visitor)
    }
}

/// Like [`GoDuration`], but 0 is encoded as the empty string.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(from = "GoDuration")]
pub struct OptionalDuration(pub i64);

impl From<GoDuration> for OptionalDuration {
    fn from(duration: GoDuration) -> Self {
        OptionalDuration(duration.0)
    }
}

impl Serialize for OptionalDuration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0 == 0 { serializer.serialize_str("") } else { GoDuration(self.0).serialize(serializer) }
    }
}

/// A duration encoded as nanoseconds and decoded like [`GoDuration`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
#[serde(transparent)]
pub struct TextOrNs(pub i64);

impl<'de> Deserialize<'de> for TextOrNs {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        GoDuration::deserialize(deserializer).map(|duration| TextOrNs(duration.0))
    }
}

impl model::openapi_schema::Described for TextOrNs {
    fn schema(registry: &mut model::openapi_schema::SchemaRegistry) -> serde_json::Value {
        if registry.requests { GoDuration::schema(registry) } else { Ns::schema(registry) }
    }
}

/// A boolean that old clients send as 0 or 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
#[serde(transparent)]
pub struct Flag(pub bool);

impl<'de> Deserialize<'de> for Flag {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;
        impl de::Visitor<'_> for Visitor {
            type Value = Flag;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("bool")
            }
            fn visit_bool<E: de::Error>(self, on: bool) -> Result<Flag, E> {
                Ok(Flag(on))
            }
            fn visit_u64<E: de::Error>(self, number: u64) -> Result<Flag, E> {
                Ok(Flag(number != 0))
            }
        }
        deserializer.deserialize_any(Visitor)
    }
}

/// Go's zero time, which the API uses for "never".
pub const ZERO_TIME: &str = "0001-01-01T00:00:00Z";

/// RFC 3339 with nanoseconds, UTC; 0 is [`ZERO_TIME`].
pub fn rfc3339(ns: i64) -> String {
    match jiff::Timestamp::from_nanosecond(i128::from(ns)) {
        Ok(time) if ns != 0 => time.to_string(),
        _ => ZERO_TIME.to_owned(),
    }
}

/// Reads RFC 3339 as ns since 1970, clamped to what fits.
pub fn parse_rfc3339(text: &str) -> Option<i64> {
    let ns = text.parse::<jiff::Timestamp>().ok()?.as_nanosecond();
    Some(ns.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
}

/// RFC 3339, or `None` for 0.
pub fn rfc3339_or_null(ns: i64) -> Option<String> {
    (ns != 0).then(|| rfc3339(ns))
}

impl model::openapi_schema::Described for GoDuration {
    fn schema(registry: &mut model::openapi_schema::SchemaRegistry) -> serde_json::Value {
        if registry.requests {
            return serde_json::json!({ "type": ["string", "number"], "description": "A text such as `24h`, or nanoseconds." });
        }
        serde_json::json!({ "type": "string", "description": "A text such as `24h0m0s`." })
    }
}

impl model::openapi_schema::Described for Flag {
    fn schema(_: &mut model::openapi_schema::SchemaRegistry) -> serde_json::Value {
        serde_json::json!({ "type": ["boolean", "integer"] })
    }
}
