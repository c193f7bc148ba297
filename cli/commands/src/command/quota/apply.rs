//! `quota apply`: create or update a quota.

use crate::args::General;
use crate::command::shared::{job_file, spec};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use serde_json::{Map, Value};

/// What a key of a quota file holds.
enum Holds {
    Value,
    Block(Keys),
    /// Blocks that may be repeated.
    List(Keys),
    /// Blocks with a label, and the API's field for the label.
    Labelled(&'static str, Keys),
}

/// The keys of a block, with their names in the API.
type Keys = &'static [(&'static str, &'static str, Holds)];

const FILE: Keys = &[
    ("name", "Name", Holds::Value),
    ("description", "Description", Holds::Value),
    ("limit", "Limits", Holds::List(LIMIT)),
];
const LIMIT: Keys = &[
    ("region", "Region", Holds::Value),
    ("region_limit", "RegionLimit", Holds::Block(&RESOURCES)),
    ("variables_limit", "VariablesLimit", Holds::Value),
];
static RESOURCES: [(&str, &str, Holds); 8] = [
    ("cpu", "CPU", Holds::Value),
    ("cores", "Cores", Holds::Value),
    ("memory", "MemoryMB", Holds::Value),
    ("memory_max", "MemoryMaxMB", Holds::Value),
    ("count", "Count", Holds::Value),
    ("device", "Devices", Holds::Labelled("Name", &[("count", "Count", Holds::Value)])),
    ("node_pool", "NodePools", Holds::Labelled("NodePool", &RESOURCES)),
    ("storage", "Storage", Holds::Block(STORAGE)),
];
const STORAGE: Keys =
    &[("variables", "VariablesMB", Holds::Value), ("host_volumes", "HostVolumesMB", Holds::Value)];

flags! {
    #[derive(Debug)]
    struct QuotaApply {
        general: General,
        /// Parse the input as JSON
        json: bool,
        /// Path of the file; `-` is standard input.
        input: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("apply", "Create or update a quota", run)
        .completes(Completion::Files)
        .usage("[options] <input>")
        .example("small.hcl")
        .arity(Arity::one("<input>"))
}

async fn run(args: &QuotaApply, console: Console) -> Result<u8, Failure> {
    let input = &args.input;
    let text =
        spec::text(input).map_err(|why| Failure::new(format!("Failed to read file {input:?}: {why}")))?;
    let failed = |why: String| Failure::new(format!("Error parsing quota file: {why}"));
    let body = if args.json {
        serde_json::from_str(&text).map_err(|e| failed(e.to_string()))?
    } else {
        let written = config::values(&text, input.as_ref()).map_err(|e| failed(e.to_string()))?;
        translate(&written, FILE, input).map_err(failed)?
    };
    let applied = client(&args.general)?.put::<_, Value>("/v1/quota", &[], &body).await;
    applied.map_err(|e| Failure::because("Error applying quota specification", &e))?;
    let name = job_file::field(&body, "Name").unwrap_or_default();
    console.line(format!("Successfully applied quota specification {name:?}!"));
    Ok(0)
}

/// The API's form of the block at `place`. An unknown key is an error, because a mistyped limit would limit nothing.
fn translate(block: &Value, keys: Keys, place: &str) -> Result<Value, String> {
    let mut fields = Map::new();
    for (key, value) in entries(block, place)? {
        let Some((_, field, holds)) = keys.iter().find(|(known, ..)| known == key) else {
            let known: Vec<_> = keys.iter().map(|(known, ..)| *known).collect();
            return Err(format!("{place}: invalid key {key:?}; expected one of {}", known.join(", ")));
        };
        let place = &format!("{place} -> {key}");
        let value = match holds {
            Holds::Value => Ok(value.clone()),
            Holds::Block(keys) => translate(value, keys, place),
            Holds::List(keys) => {
                let blocks = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
                blocks.iter().map(|block| translate(block, keys, place)).collect()
            }
            Holds::Labelled(label_field, keys) => {
                let labelled = |(label, block): (&String, &Value)| {
                    let mut block = translate(block, keys, &format!("{place} {label:?}"))?;
                    block[label_field] = label.as_str().into();
                    Ok(block)
                };
                entries(value, place)?.iter().map(labelled).collect()
            }
        };
        fields.insert((*field).to_owned(), value?);
    }
    Ok(fields.into())
}

fn entries<'a>(block: &'a Value, place: &str) -> Result<&'a Map<String, Value>, String> {
    block.as_object().ok_or_else(|| format!("{place}: expected a block"))
}
