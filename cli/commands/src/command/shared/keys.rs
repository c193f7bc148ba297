//! Turns the file of an object into the API's JSON. A key that the object does not have is refused by name, because the
//! servers would ignore it, and a mistyped limit would limit nothing.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// What a key of a file holds.
pub(crate) enum Holds {
    Value,
    /// A map of texts, in which a number or a boolean needs no quotes.
    Texts,
    Block(Keys),
    /// Blocks that may be repeated.
    List(Keys),
    /// Blocks with a label, and the API's field for the label.
    Labelled(&'static str, Keys),
}

/// The keys of a block, with their names in the API.
pub(crate) type Keys = &'static [(&'static str, &'static str, Holds)];

/// Reads a file in HCL. `name` is its name in errors.
pub(crate) fn from_hcl(text: &str, keys: Keys, name: &str) -> Result<Value, String> {
    translate(&config::values(text, name.as_ref()).map_err(|error| error.to_string())?, keys, name)
}

/// Reads a file that has the JSON of a `T`.
pub(crate) fn from_json<T: DeserializeOwned>(text: &str) -> Result<Value, String> {
    // The first decoder has Go's errors, and the second refuses what follows the value.
    api::json::from_slice::<Value>(text.as_bytes()).map_err(|error| error.to_string())?;
    let written = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let unknown = api::json::unknown_keys::<T>(&written).map_err(|error| error.to_string())?;
    // Nomad adds a hash to more of its objects than Drover does.
    match unknown.iter().find(|(key, _)| !key.ends_with(".Hash")) {
        Some((key, _)) => Err(format!("invalid key {key:?}")),
        None => Ok(written),
    }
}

/// The API's form of the block at `place`.
fn translate(block: &Value, keys: Keys, place: &str) -> Result<Value, String> {
    let mut fields = Map::new();
    for (key, value) in entries(block, place)? {
        let Some((_, field, holds)) = keys.iter().find(|(known, ..)| known == key) else {
            let known: Vec<_> = keys.iter().map(|(known, ..)| *known).collect();
            return Err(format!("{place}: invalid key {key:?}; expected one of {}", known.join(", ")));
        };
        let place = &format!("{place} -> {key}");
        let blocks = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let value = match holds {
            Holds::Texts => {
                let text = |value: &Value| match value {
                    Value::Bool(_) | Value::Number(_) => value.to_string().into(),
                    other => other.clone(),
                };
                Ok(entries_of_all(blocks, place)?.map(|(key, value)| (key, text(value))).collect())
            }
            Holds::Value => Ok(value.clone()),
            Holds::Block(keys) => translate(value, keys, place),
            Holds::List(keys) => blocks.iter().map(|block| translate(block, keys, place)).collect(),
            Holds::Labelled(label_field, keys) => {
                let labelled = |(label, block): (&String, &Value)| {
                    let mut block = translate(block, keys, &format!("{place} {label:?}"))?;
                    block[label_field] = label.as_str().into();
                    Ok(block)
                };
                entries_of_all(blocks, place)?.map(labelled).collect()
            }
        };
        fields.insert((*field).to_owned(), value?);
    }
    Ok(fields.into())
}

fn entries<'a>(block: &'a Value, place: &str) -> Result<&'a Map<String, Value>, String> {
    block.as_object().ok_or_else(|| format!("{place}: expected a block"))
}

/// The entries of repeated blocks, in the order of the file.
fn entries_of_all<'a>(
    blocks: &'a [Value],
    place: &str,
) -> Result<impl Iterator<Item = (&'a String, &'a Value)> + use<'a>, String> {
    let maps: Result<Vec<_>, _> =
        blocks.iter().filter(|block| !block.is_null()).map(|block| entries(block, place)).collect();
    Ok(maps?.into_iter().flatten())
}
