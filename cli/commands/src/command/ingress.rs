//! `ingress status`: show the hosts of the ingress, or all about one.

use api::ingress::status::IngressHost;
use serde_json::Value;

use crate::args::{Format, General};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{flags, view};

flags! {
    struct IngressStatus {
        general: General,
        format: Format,
        /// A host name. Without it, the command lists all hosts.
        host: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    let status = Command::new(
        "status",
        "Show each host's job, instances and certificate, and how the proxies respond",
        run,
    )
    .note("Without a namespace, the command covers all namespaces that the token may read.")
    .example("shop.example.com")
    .arity(Arity::at_most(1, "This command takes at most one argument: <host>"));
    Command::group("ingress", "Show the hosts that \"setup ingress\" serves", vec![status])
}

async fn run(args: &IngressStatus, console: Console) -> Result<u8, Failure> {
    let (raw, failed) = (raw(&args.format)?, "Error reading the hosts");
    let answer = client(&args.general)?.get::<Vec<Value>>("/v1/ingress/hosts", &[]).await;
    let (mut answer, _) = answer.map_err(|error| Failure::because(failed, &error))?;
    if let Some(asked) = &args.host {
        // An address from a browser does as well.
        let name =
            asked.trim_start_matches("https://").split('/').next().unwrap_or_default().to_ascii_lowercase();
        answer.retain(|host| host["Host"] == name);
        if answer.is_empty() {
            return Err(Failure::new(format!(
                "The ingress does not know the host {name:?}. A service needs the tag \"https={name}\", in a namespace that \
                 \"drover setup ingress -allow\" names and that this token may read."
            )));
        }
    }
    let answer = Value::from(answer);
    let hosts: Vec<IngressHost> = decode(failed, &answer)?;
    match (&raw, &args.host) {
        (Some(raw), _) => drop(print_raw(console, raw, &answer)?),
        (None, Some(_)) => console.line(Vec::from_iter(hosts.iter().map(view::hosts::one)).join("\n\n")),
        (None, None) => console.line(view::hosts::list(&hosts)),
    }
    Ok(0)
}
