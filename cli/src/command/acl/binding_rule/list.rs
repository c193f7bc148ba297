//! `acl binding-rule list`: list ACL binding rules.

use crate::args::Shown;
use crate::command::shared::passthrough::{Ask, ask};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List ACL binding rules", run).arity(Arity::none())
}

async fn run(args: &Shown, _console: Console) -> Result<u8, Failure> {
    ask(&args.general, &args.format, Ask::Get, "/v1/acl/binding-rules", "Error listing ACL binding rules")
        .await
}
