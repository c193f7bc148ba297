//! `sentinel delete`: delete a policy.

use crate::args::NameArgs;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a policy", run)
        .usage("[options] <name>")
        .note("Drover has no Sentinel policies, so this command reports an error.")
        .example("limits")
        .arity(Arity::one("<policy>"))
}

async fn run(args: &NameArgs, _console: Console) -> Result<u8, Failure> {
    send_plain(
        &args.general,
        Method::Delete,
        &path_to("/v1/sentinel/policy", &args.name),
        "Error deleting Sentinel policy",
    )
    .await
}
