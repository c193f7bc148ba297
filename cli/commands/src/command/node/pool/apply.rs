//! `node pool apply`: create or update a node pool.

use crate::args::General;
use crate::command::shared::{job_file, keys, spec};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use api::node_pools::NodePool;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct NodePoolApply {
        general: General,
        /// Parse the input as JSON
        json: bool,
        /// Path of the file; `-` is standard input.
        input: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("apply", "Create or update a node pool", run)
        .completes(Completion::Files)
        .usage("[options] <input>")
        .example("gpu.hcl")
        .arity(Arity::one("<input>"))
}

async fn run(args: &NodePoolApply, console: Console) -> Result<u8, Failure> {
    let (input, stdin) = (&args.input, args.input == "-");
    let text = spec::text(input).map_err(|why| {
        let from = if stdin { "from stdin".to_owned() } else { format!("file {input:?}") };
        Failure::new(format!("Failed to read {from}: {why}"))
    })?;
    let failed = |why: String| Failure::new(format!("Failed to parse input content: {why}"));
    let pool: Value = if args.json {
        keys::from_json::<NodePool>(&text).map_err(failed)?
    } else {
        let name = if stdin { "stdin.nomad.hcl" } else { input };
        jobspec::node_pool(name, &text).map_err(|e| failed(e.to_string()))?
    };
    let client = client(&args.general)?;
    client
        .put::<_, Value>("/v1/node/pools", &[], &pool)
        .await
        .map_err(|e| Failure::because("Error applying node pool", &e))?;
    let name = job_file::field(&pool, "Name").unwrap_or_default();
    console.line(format!("Successfully applied node pool {name:?}!"));
    Ok(0)
}
