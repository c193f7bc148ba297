//! `quota apply`: create or update a quota.

use crate::args::General;
use crate::command::shared::keys::{self, Holds, Keys};
use crate::command::shared::{job_file, spec};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use api::quotas::QuotaSpec;
use serde_json::Value;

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
    let body =
        if args.json { keys::from_json::<QuotaSpec>(&text) } else { keys::from_hcl(&text, FILE, input) }
            .map_err(failed)?;
    let applied = client(&args.general)?.put::<_, Value>("/v1/quota", &[], &body).await;
    applied.map_err(|e| Failure::because("Error applying quota specification", &e))?;
    let name = job_file::field(&body, "Name").unwrap_or_default();
    console.line(format!("Successfully applied quota specification {name:?}!"));
    Ok(0)
}
