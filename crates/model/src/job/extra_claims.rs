//! The optional claims of its namespace that an identity asks for.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::Value;

use super::Job;
use crate::openapi_schema::{Described, SchemaRegistry};
use crate::wire::{Dict, List};

/// The key under which the names are stored, as a JSON list.
const NAMES: &str = "[]";

/// A list of names in JSON. Up to release 0.2 the field was a map, and client agents of that release cannot read a job
/// with anything else. So the codec stores a map. One that a job gives itself is kept, and has no effect.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExtraClaims(Dict);

impl ExtraClaims {
    pub fn names(&self) -> Vec<String> {
        self.0.get(NAMES).and_then(|names| serde_json::from_str(names).ok()).unwrap_or_default()
    }

    /// True for a map, by which a job tries to choose the values itself.
    pub(super) fn has_values(&self) -> bool {
        !self.0.is_empty() && self.names().is_empty()
    }
}

impl Job {
    /// The names in `extra_claims` of all its tasks' identities.
    pub fn extra_claims(&self) -> impl Iterator<Item = String> {
        let tasks = self.task_groups.iter().flat_map(|group| &group.tasks);
        let identities = tasks.flat_map(|task| task.identity.iter().chain(&task.identities));
        identities.flat_map(|identity| identity.extra_claims.names())
    }
}

impl Serialize for ExtraClaims {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match serializer.is_human_readable() && !self.has_values() {
            true => List(self.names()).serialize(serializer),
            false => self.0.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for ExtraClaims {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if !deserializer.is_human_readable() {
            return Dict::deserialize(deserializer).map(ExtraClaims);
        }
        deserializer.deserialize_any(Given).map(ExtraClaims)
    }
}

/// Reads either form of the JSON.
struct Given;

impl<'de> de::Visitor<'de> for Given {
    type Value = Dict;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a list of names")
    }

    fn visit_unit<E>(self) -> Result<Dict, E> {
        Ok(Dict::default())
    }

    fn visit_seq<A: de::SeqAccess<'de>>(self, names: A) -> Result<Dict, A::Error> {
        let names = Vec::<String>::deserialize(de::value::SeqAccessDeserializer::new(names))?;
        let mut stored = Dict::default();
        stored.extend((!names.is_empty()).then(|| (NAMES.to_owned(), Value::from(names).to_string())));
        Ok(stored)
    }

    fn visit_map<A: de::MapAccess<'de>>(self, values: A) -> Result<Dict, A::Error> {
        BTreeMap::deserialize(de::value::MapAccessDeserializer::new(values)).map(Dict::from)
    }
}

impl Described for ExtraClaims {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        List::<String>::schema(registry)
    }
}
