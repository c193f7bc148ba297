//! `system reconcile summaries`: recompute the summaries of all jobs.

use crate::args::GeneralArgs;
use crate::command::system::put;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("summaries", "Recompute the summaries of all jobs", run).arity(Arity::none().exit_status(0))
}

async fn run(args: &GeneralArgs, _console: Console) -> Result<u8, Failure> {
    put(args, "/v1/system/reconcile/summaries", "Error running system summary reconciliation").await
}
