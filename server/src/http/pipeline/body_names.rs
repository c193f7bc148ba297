//! Skims the names from the body of a write, for those who need them before a token has been checked. It keeps a fixed
//! number of texts, whatever the body holds, and it reads every body that a handler can decode.

use std::fmt;

use model::region::REGIONS_MAX;
use serde::Deserializer;
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};

/// A text is empty if the body lacks it.
#[derive(Debug, Default, PartialEq)]
pub struct BodyNames {
    pub namespace: String,
    pub region: String,
    pub idempotency_token: String,
    /// One of those three fields that has another value than a text.
    pub mistyped: Option<&'static str>,
    pub job: JobNames,
    /// The number of its volumes, and the last namespace among them.
    pub volumes: (usize, String),
}

#[derive(Debug, Default, PartialEq)]
pub struct JobNames {
    pub id: String,
    pub region: String,
    pub namespace: String,
    /// Those of the `multiregion` block, up to as many as a job may have.
    pub regions: Vec<String>,
}

impl BodyNames {
    /// A body that cannot be read has no names; the handler then says what is wrong.
    pub fn of(body: &[u8]) -> BodyNames {
        let (text, mut names) =
            (body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body), BodyNames::default());
        let read =
            Skimmer(Place::Request, &mut names).deserialize(&mut serde_json::Deserializer::from_slice(text));
        read.map(|_| names).unwrap_or_default()
    }
}

#[derive(Clone, Copy)]
enum Place {
    Request,
    Job,
    Multiregion,
    Regions,
    Volumes,
    /// A value of which only a text is of interest.
    Leaf,
}

struct Skimmer<'a>(Place, &'a mut BodyNames);

impl<'de> DeserializeSeed<'de> for Skimmer<'_> {
    /// The value if it is a text, and an empty one for `null`.
    type Value = Option<String>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Skimmer<'_> {
    type Value = Option<String>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any JSON value")
    }

    fn visit_unit<E>(self) -> Result<Self::Value, E> {
        Ok(Some(String::new()))
    }

    fn visit_str<E>(self, text: &str) -> Result<Self::Value, E> {
        Ok(Some(text.to_owned()))
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut entries: A) -> Result<Self::Value, A::Error> {
        let place = if matches!(self.0, Place::Regions | Place::Volumes) { self.0 } else { Place::Leaf };
        while entries.next_element_seed(Skimmer(place, self.1))?.is_some() {}
        Ok(None)
    }

    /// Keys are compared without their case, and `null` leaves a field out, as everywhere in the API.
    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Self::Value, A::Error> {
        let Skimmer(place, names) = self;
        names.volumes.0 += usize::from(matches!(place, Place::Volumes));
        while let Some(mut key) = members.next_key::<String>()? {
            key.make_ascii_lowercase();
            let inner = match (place, key.as_str()) {
                (Place::Request, "job") => Place::Job,
                (Place::Request, "volume" | "volumes") => Place::Volumes,
                (Place::Job, "multiregion") => Place::Multiregion,
                (Place::Multiregion, "regions") => Place::Regions,
                (Place::Request, "namespace" | "region" | "idempotencytoken")
                | (Place::Job, "id" | "namespace" | "region")
                | (Place::Volumes, "namespace")
                | (Place::Regions, "name") => Place::Leaf,
                _ => {
                    members.next_value::<IgnoredAny>()?;
                    continue;
                }
            };
            let text = members.next_value_seed(Skimmer(inner, names))?;
            names.note(place, &key, text);
        }
        Ok(None)
    }
}

impl BodyNames {
    fn note(&mut self, place: Place, key: &str, text: Option<String>) {
        let (field, name) = match (place, key) {
            (Place::Request, "namespace") => (&mut self.namespace, Some("Namespace")),
            (Place::Request, "region") => (&mut self.region, Some("Region")),
            (Place::Request, "idempotencytoken") => (&mut self.idempotency_token, Some("IdempotencyToken")),
            (Place::Volumes, "namespace") => (&mut self.volumes.1, None),
            (Place::Job, "id") => (&mut self.job.id, None),
            (Place::Job, "namespace") => (&mut self.job.namespace, None),
            (Place::Job, "region") => (&mut self.job.region, None),
            (Place::Regions, "name") if self.job.regions.len() < REGIONS_MAX => {
                return self.job.regions.extend(text.filter(|name| !name.is_empty()));
            }
            _ => return,
        };
        match text {
            Some(text) if text.is_empty() => {}
            Some(text) => *field = text,
            None => self.mistyped = self.mistyped.or(name),
        }
    }
}
