//! `var init`: create an example variable file.

use super::usage;
use crate::args::Example;
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;

const EXAMPLES: spec::Examples = spec::Examples {
    noun: "variable",
    name: "spec.nsv",
    hcl: r#"# A variable holds strings that jobs can read. Namespace and path may also be given on the command line.
# namespace = "default"
# path      = "path/to/variable"

# The variable is written only if its current modify index matches.
# modify_index = 0

items {
  key1 = "value 1"
  key2 = "value 2"
}
"#,
    json: r#"{
  "Items": {
    "key1": "value 1",
    "key2": "value 2"
  }
}
"#,
};

flags! {
    #[derive(Debug)]
    struct VarInit {
        /// hcl or json. Default hcl
        out: Option<String> = value("format"),
        example: Example,
    }
}

pub(super) fn command() -> Command {
    Command::new("init", "Create an example variable file", run)
        .usage("[options] [<filename>]")
        .example("web.nv.hcl")
        .arity(Arity::at_most(1, "This command takes no arguments or one: <filename>"))
}

async fn run(args: &VarInit, _console: Console) -> Result<u8, Failure> {
    let mut example = args.example.clone();
    match args.out.as_deref().unwrap_or("hcl") {
        "hcl" => {}
        "json" => example.json = true,
        _ => return Err(usage("Invalid value for \"-out\"; valid values are [hcl, json]", "init")),
    }
    spec::write(&example, &EXAMPLES)
}
