//! `quota init`: create an example quota file.

use crate::args::Example;
use crate::command::shared::spec::{self, Examples};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

const EXAMPLES: Examples = Examples {
    noun: "quota",
    name: "spec",
    hcl: r#"# Attach it with: drover namespace apply -quota default-quota default
name        = "default-quota"
description = "What the default namespace may use"

limit {
  region = "global"

  # A missing key or 0 means unlimited, and -1 allows nothing.
  region_limit {
    cpu    = 2500 # MHz
    memory = 1000 # MiB

    device "nvidia/gpu" {
      count = 1
    }
  }
}
"#,
    json: r#"{
  "Name": "default-quota",
  "Description": "What the default namespace may use",
  "Limits": [
    {
      "Region": "global",
      "RegionLimit": { "CPU": 2500, "MemoryMB": 1000, "Devices": [{ "Name": "nvidia/gpu", "Count": 1 }] }
    }
  ]
}
"#,
};

pub(super) fn command() -> Command {
    Command::new("init", "Create an example quota file", run)
        .usage("[options] [<filename>]")
        .example("small.hcl")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <filename>"))
}

async fn run(args: &Example, _console: Console) -> Result<u8, Failure> {
    spec::write(args, &EXAMPLES)
}
