//! `node pool jobs`: list the jobs of a node pool.

use super::{NodePoolMembers, members};
use crate::command::shared::{decode, print_page};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view;
use api::jobs::JobStub;
use model::shell::drover;

pub(super) fn command() -> Command {
    Command::new("jobs", "List the jobs of a node pool", run)
        .usage("[options] <node-pool>")
        .example("gpu")
        .arity(Arity::one("<node-pool>"))
}

async fn run(args: &NodePoolMembers, console: Console) -> Result<u8, Failure> {
    let Some((answer, meta)) = members(args, console, "jobs").await? else { return Ok(0) };
    let jobs: Vec<JobStub> = decode("Error querying jobs", &answer)?;
    if jobs.is_empty() {
        console.line("No jobs");
        return Ok(0);
    }
    if args.quiet {
        jobs.iter().for_each(|job| console.line(crate::output::visible(&job.id)));
    } else {
        console.line(view::job::list(
            &jobs,
            args.general.connection(crate::console::environment).namespace == "*",
        ));
    }
    print_page(console, drover("node pool jobs").argument(&args.name), &meta);
    Ok(0)
}
