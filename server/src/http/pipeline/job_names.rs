//! Skims the names from the body of a registration or a plan, for those who need them before a token has been checked.
//! It keeps a fixed number of texts, whatever the body holds.

use std::fmt;

use model::region::REGIONS_MAX;
use serde::Deserializer;
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};

#[derive(Debug, Default, PartialEq)]
pub struct JobNames {
    pub request_region: Option<String>,
    pub request_namespace: Option<String>,
    pub id: Option<String>,
    pub region: Option<String>,
    pub namespace: Option<String>,
    /// Those of the `multiregion` block, up to as many as a job may have.
    pub regions: Vec<String>,
}

impl JobNames {
    /// A body that cannot be read has no names; the handler then says what is wrong.
    pub fn of(body: &[u8]) -> JobNames {
        let (text, mut names) =
            (body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body), JobNames::default());
        let read =
            Skimmer(Place::Request, &mut names).deserialize(&mut serde_json::Deserializer::from_slice(text));
        read.map(|()| names).unwrap_or_default()
    }
}

#[derive(Clone, Copy)]
enum Place {
    Request,
    Job,
    Multiregion,
    Regions,
}

struct Skimmer<'a>(Place, &'a mut JobNames);

impl<'de> DeserializeSeed<'de> for Skimmer<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Skimmer<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object or a list")
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        while entries.next_element_seed(Skimmer(self.0, self.1))?.is_some() {}
        Ok(())
    }

    /// Keys are compared without their case, as everywhere in the API.
    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        let Skimmer(place, names) = self;
        while let Some(key) = members.next_key::<String>()? {
            match (place, key.to_ascii_lowercase().as_str()) {
                (Place::Request, "region") => names.request_region = members.next_value()?,
                (Place::Request, "namespace") => names.request_namespace = members.next_value()?,
                (Place::Request, "job") => members.next_value_seed(Skimmer(Place::Job, names))?,
                (Place::Job, "id") => names.id = members.next_value()?,
                (Place::Job, "region") => names.region = members.next_value()?,
                (Place::Job, "namespace") => names.namespace = members.next_value()?,
                (Place::Job, "multiregion") => members.next_value_seed(Skimmer(Place::Multiregion, names))?,
                (Place::Multiregion, "regions") => members.next_value_seed(Skimmer(Place::Regions, names))?,
                (Place::Regions, "name") if names.regions.len() < REGIONS_MAX => {
                    names.regions.extend(members.next_value::<Option<String>>()?);
                }
                _ => drop(members.next_value::<IgnoredAny>()?),
            }
        }
        Ok(())
    }
}
