//! `alloc checks`: display the latest results of an allocation's service checks.

use crate::args::{Format, General};
use crate::command::shared::alloc_target::Target;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{Whole, path_segment};
use crate::view;
use api::client::CheckStatus;
use std::collections::BTreeMap;

flags! {
    #[derive(Debug)]
    struct AllocChecks {
        general: General,
        /// Display full information
        verbose: bool,
        format: Format,
        /// ID or prefix.
        allocation: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("checks", "Display the latest results of an allocation's service checks", run)
        .usage("[options] <allocation>")
        .example("5c5b03ab")
        .arity(Arity::exactly(1, "An allocation ID is required"))
        .alias("alloc-checks")
}

async fn run(args: &AllocChecks, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let target = Target { named: &args.allocation, of_job: false, group: None };
    let (client, alloc) = target.find(&client, args.verbose).await?;
    let path = format!("/v1/client/allocation/{}/checks", path_segment(&alloc.id));
    let (answer, _) = client
        .get::<Option<Whole<BTreeMap<String, CheckStatus>>>>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error querying allocation checks", &e))?;
    let checks = answer.unwrap_or_default();
    if let Some(raw) = &raw {
        return print_raw(console, raw, &view::checks::with_all_fields(checks.json()));
    }
    console.text(&view::checks::list(&checks));
    Ok(0)
}
