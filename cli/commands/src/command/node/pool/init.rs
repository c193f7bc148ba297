//! `node pool init`: create an example node pool file.

use crate::args::Example;
use crate::command::shared::spec::{self, Examples};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

const EXAMPLES: Examples = Examples {
    noun: "node pool",
    name: "pool.nomad",
    hcl: r#"# A node pool is a set of nodes. Each job selects the pool that it runs in.
node_pool "example" {
  description = "What these nodes are for"

  # Arbitrary metadata about the pool.
  meta {
    environment = "prod"
    owner       = "sre"
  }
}
"#,
    json: r#"{
  "Name": "example",
  "Description": "What these nodes are for",
  "Meta": {
    "environment": "prod",
    "owner": "sre"
  }
}
"#,
};

pub(super) fn command() -> Command {
    Command::new("init", "Create an example node pool file", run)
        .usage("[options] [<filename>]")
        .example("gpu.hcl")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <filename>"))
}

async fn run(args: &Example, _console: Console) -> Result<u8, Failure> {
    spec::write(args, &EXAMPLES)
}
