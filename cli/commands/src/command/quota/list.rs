//! `quota list`: list quotas.

use crate::args::FormatArgs;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;
use api::quotas::QuotaSpec;

pub(super) fn command() -> Command {
    Command::new("list", "List quotas", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let quotas = client(&args.general)?.get_typed::<Vec<QuotaSpec>>("/v1/quotas", &[]).await;
    let (quotas, _) = quotas.map_err(|e| Failure::because("Error retrieving quotas", &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &quotas);
    }
    console.line(view::quota::list(&quotas));
    Ok(0)
}
