//! `job allocs`: list allocations of a job.

use crate::args::{Format, General};
use crate::command::shared::{decode, now_ns, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use crate::{find, view};
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct JobAllocs {
        general: General,
        /// Include allocations of earlier jobs with the same ID
        all: bool,
        /// Display full information
        verbose: bool,
        format: Format,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("allocs", "List allocations of a job", run)
        .usage("[options] <job>")
        .example("web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobAllocs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let error_prefix = "Error retrieving allocations";
    let path = format!("/v1/job/{}/allocations", path_segment(&stub.id));
    let all = if args.all { "true" } else { "false" };
    let (answer, _) =
        client.get::<Value>(&path, &[("all", all)]).await.map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let allocs: Vec<api::allocations::AllocStub> = decode(error_prefix, &answer)?;
    console.line(view::alloc::list(&allocs, args.verbose, now_ns()));
    Ok(0)
}
