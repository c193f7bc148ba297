//! `service delete`: remove one registration of a service.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct ServiceDelete {
        general: General,
        name: String = argument(),
        /// ID of the registration.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("delete", "Remove one registration of a service", run)
        .usage("[options] <service_name> <service_id>")
        .example("web _nomad-task-5c5b03ab-7c56-482c-a11e-94e31334067a-group-api-web-http")
        .arity(Arity::exactly(2, "This command takes two arguments: <service_name> and <service_id>"))
}

async fn run(args: &ServiceDelete, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let path = format!("/v1/service/{}/{}", path_segment(&args.name), path_segment(&args.id));
    client
        .delete::<Value>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error deleting service registration", &e))?;
    console.line("Successfully deleted service registration");
    Ok(0)
}
