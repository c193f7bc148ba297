//! `quota inspect`: display a quota.

use crate::args::NameFormatArgs;
use crate::command::shared::{Raw, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use serde_json::json;
use sorting::Inserted;
use std::collections::BTreeMap;

pub(super) fn command() -> Command {
    Command::new("inspect", "Display a quota", run)
        .usage("[options] <quota>")
        .example("small")
        .arity(Arity::one("<quota>"))
}

async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let (quota, usage) = super::find(&client(&args.general)?, &args.name).await?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &quota);
    }
    let usages: BTreeMap<_, _> =
        quota.limits.iter().flatten().map(|limit| (&limit.region, &usage)).inserted();
    print_raw(console, &Raw::Json, &json!({"Spec": quota, "UsageLookupErrors": {}, "Usages": usages}))
}
