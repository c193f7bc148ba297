//! `job tag unset`: remove a tag from a job version.

use super::{ERROR_PREFIX, name};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct JobTagUnset {
        general: General,
        /// Name of the tag
        name: Option<String> = value("name"),
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("unset", "Remove a tag from a job version", run)
        .usage("[options] <job>")
        .example("-name=known-good web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobTagUnset, console: Console) -> Result<u8, Failure> {
    let name = name(args.name.as_deref(), "unset")?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}/versions/{}/tag", path_segment(&stub.id), path_segment(name));
    client.delete::<Value>(&path, &[]).await.map_err(|e| Failure::because(ERROR_PREFIX, &e))?;
    console.line(format!("Tag {name:?} removed from job {:?}", stub.id));
    Ok(0)
}
