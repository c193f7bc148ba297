//! An answer as a type of the API, together with the JSON that it came as.

use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

/// Reads as a `T`, and is printed or sent on with all that the server has sent, also what `T` has no field for.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Whole<T> {
    typed: T,
    json: Value,
}

impl<T: DeserializeOwned> Whole<T> {
    /// # Errors
    /// The JSON is no `T`.
    pub fn of(json: Value) -> Result<Self, api::json::JsonError> {
        Ok(Whole { typed: api::json::from_value(&json)?, json })
    }

    pub fn json(&self) -> &Value {
        &self.json
    }

    /// One field as it was sent, for printing; null if it is missing.
    pub fn as_sent(&self, field: &str) -> &Value {
        &self.json[field]
    }
}

impl<T> std::ops::Deref for Whole<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.typed
    }
}

impl<T> Serialize for Whole<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(serializer)
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for Whole<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Whole::of(Value::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}
