//! A status as the API reports it. Nomad or a later release may answer with a word that this release lacks.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::openapi_schema::{Described, SchemaRegistry};

/// An enum whose variants each have a word in the API.
pub trait Named: Copy + PartialEq {
    fn from_name(name: &str) -> Option<Self>;
    fn name(self) -> &'static str;
}

/// A variant of `T`, or any other word. JSON has the word itself.
#[derive(Clone, PartialEq, Eq)]
pub struct Reported<T>(Result<T, String>);

impl<T: Named> Reported<T> {
    /// `None` for the empty text and for an unknown word.
    pub fn known(&self) -> Option<T> {
        self.0.as_ref().ok().copied()
    }

    /// The word in the API.
    pub fn as_str(&self) -> &str {
        match &self.0 {
            Ok(known) => known.name(),
            Err(word) => word,
        }
    }
}

impl<T> Default for Reported<T> {
    fn default() -> Self {
        Reported(Err(String::new()))
    }
}

impl<T: Named> From<T> for Reported<T> {
    fn from(known: T) -> Self {
        Reported(Ok(known))
    }
}

impl<T: Named> From<&str> for Reported<T> {
    fn from(word: &str) -> Self {
        Reported(T::from_name(word).ok_or_else(|| word.to_owned()))
    }
}

impl<T: Named> PartialEq<T> for Reported<T> {
    fn eq(&self, other: &T) -> bool {
        self.known() == Some(*other)
    }
}

impl<T: Named> fmt::Display for Reported<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// The word in quotes, as messages show it.
impl<T: Named> fmt::Debug for Reported<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl<T: Named> Serialize for Reported<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de, T: Named> Deserialize<'de> for Reported<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(|word| word.as_str().into())
    }
}

impl<T> Described for Reported<T> {
    fn schema(registry: &mut SchemaRegistry) -> serde_json::Value {
        String::schema(registry)
    }
}
