//! `namespace status`: display the status of a namespace.

use super::find;
use crate::args::NameFormatArgs;
use crate::command::quota;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{output, view};
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("status", "Display the status of a namespace", run)
        .usage("[options] <namespace>")
        .example("shop")
        .arity(Arity::one("<namespace>"))
}

pub(crate) async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let namespace = find(&client, &args.name).await?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &namespace);
    }
    let text = |name: &str| namespace[name].as_str().unwrap_or_default().to_owned();
    let all = |name: &str, without: &str| {
        let names = namespace["Capabilities"][name].as_array().into_iter().flatten();
        let names: Vec<&str> = names.filter_map(Value::as_str).collect();
        if names.is_empty() { without.to_owned() } else { names.join(",") }
    };
    console.line(output::key_values(&[
        ("Name", text("Name")),
        ("Description", text("Description")),
        ("Quota", text("Quota")),
        ("Enabled Drivers", all("EnabledTaskDrivers", "*")),
        ("Disabled Drivers", all("DisabledTaskDrivers", "")),
        ("Enabled Network Modes", all("EnabledNetworkModes", "*")),
        ("Disabled Network Modes", all("DisabledNetworkModes", "")),
    ]));
    let meta = namespace["Meta"].as_object().into_iter().flatten();
    let meta: Vec<(&str, &str)> =
        meta.map(|(key, value)| (key.as_str(), value.as_str().unwrap_or_default())).collect();
    if !meta.is_empty() {
        console.line(format!("\n{}\n{}", console.heading("Metadata"), output::key_values(&meta)));
    }
    if !text("Quota").is_empty() {
        let (quota, usage) = quota::find(&client, &text("Quota")).await?;
        view::quota::print_limits(console, &quota, &usage);
    }
    Ok(0)
}
