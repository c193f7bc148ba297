//! `service info`: display a registered service.

use super::{LIST_ERROR, NONE};
use crate::args::{Format, General, Page};
use crate::command::shared::{decode, print_page, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::{find, view};
use api::services::{NamespaceServices, ServiceRegistration};
use model::shell::drover;
use serde_json::Value;
use std::io::IsTerminal;

flags! {
    #[derive(Debug)]
    struct ServiceInfo {
        general: General,
        format: Format,
        page: Page,
        /// Display full information
        verbose: bool,
        /// Name or prefix.
        name: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("info", "Display a registered service", run)
        .usage("[options] <service_name>")
        .example("web")
        .arity(Arity::one("<service_name>"))
}

async fn run(args: &ServiceInfo, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let Some((name, namespace)) = find(&client, &args.name).await? else {
        console.line(NONE);
        return Ok(0);
    };
    // Scripts get exactly Nomad's output.
    if !name.starts_with(&args.name) && std::io::stderr().is_terminal() {
        console.error(format!("No service is called {:?}. This is the only one, {name:?}:", args.name));
    }
    let client = client.in_namespace(&namespace);
    let page = args.page.query();
    let query: Vec<_> = page.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let path = format!("/v1/service/{}", path_segment(&name));
    let (answer, meta) =
        client.get::<Value>(&path, &query).await.map_err(|e| Failure::because(LIST_ERROR, &e))?;
    let found: Vec<ServiceRegistration> = decode(LIST_ERROR, &answer)?;
    if found.is_empty() {
        console.line(NONE);
        return Ok(0);
    }
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    if args.verbose {
        // Every block ends in an empty line.
        found.iter().for_each(|one| console.line(format!("{}\n", view::service::block(one))));
    } else {
        console.line(view::service::table(&found));
    }
    print_page(console, drover("service info").argument(&args.name), &meta);
    Ok(0)
}

/// Finds a service's name and namespace. As in Nomad, any name matches if only one service exists.
async fn find(client: &ApiClient, name: &str) -> Result<Option<(String, String)>, Failure> {
    let (all, _) = client
        .get_typed::<Vec<NamespaceServices>>("/v1/services", &[])
        .await
        .map_err(|e| Failure::because(LIST_ERROR, &e))?;
    let mut names: Vec<(String, String)> = Vec::new();
    for one in &all {
        names
            .extend(one.services.iter().map(|service| (service.service_name.clone(), one.namespace.clone())));
    }
    if let Some(at) = find::exact_or_only(&names, |(service_name, _)| service_name == name) {
        return Ok(Some(names.swap_remove(at)));
    }
    names.retain(|(service_name, _)| service_name.starts_with(name));
    match names.len() {
        0 | 1 => Ok(names.pop()),
        _ => {
            let table =
                crate::find::first_rows(&view::service::list(&all, client.connection().namespace == "*"));
            Err(Failure::new(format!("Prefix matched multiple services\n\n{table}")))
        }
    }
}
