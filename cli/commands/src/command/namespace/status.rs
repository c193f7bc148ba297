//! `namespace status`: display the status of a namespace.

use super::find;
use crate::args::NameFormatArgs;
use crate::command::quota;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{output, view};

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
    let may = namespace.capabilities.clone().unwrap_or_default();
    let all = |names: Option<Vec<String>>, without: &str| {
        let names = names.unwrap_or_default();
        if names.is_empty() { without.to_owned() } else { names.join(",") }
    };
    let mut rows = vec![
        ("Name", namespace.name.clone()),
        ("Description", namespace.description.clone()),
        ("Quota", namespace.quota.clone()),
        ("Enabled Drivers", all(may.enabled_task_drivers, "*")),
        ("Disabled Drivers", all(may.disabled_task_drivers, "")),
        ("Enabled Network Modes", all(may.enabled_network_modes, "*")),
        ("Disabled Network Modes", all(may.disabled_network_modes, "")),
    ];
    rows.extend(may.max_priority.map(|highest| ("Max Priority", highest.to_string())));
    rows.extend(may.protected_by.map(|who| ("Protected By", who)));
    rows.extend(namespace.preempt_others.map(|is_allowed| ("Preempt Others", is_allowed.to_string())));
    console.line(output::key_values(&rows));
    let meta: Vec<_> = namespace.meta.iter().flatten().collect();
    if !meta.is_empty() {
        console.line(format!("\n{}\n{}", console.heading("Metadata"), output::key_values(&meta)));
    }
    if !namespace.quota.is_empty() {
        let (quota, usage) = quota::find(&client, &namespace.quota).await?;
        view::quota::print_limits(console, &quota, &usage);
    }
    Ok(0)
}
