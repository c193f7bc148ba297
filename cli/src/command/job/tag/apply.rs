//! `job tag apply`: tag a version of a job.

use super::{ERROR_PREFIX, name};
use crate::args::General;
use crate::command::shared::parse_index;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::http::path_segment;
use api::job_actions::TagRequest;
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct JobTagApply {
    #[command(flatten)]
    general: General,
    /// Name of the tag
    #[arg(long, value_name = "name")]
    name: Option<String>,
    /// Description of the tag
    #[arg(long, value_name = "text")]
    description: Option<String>,
    /// The version to tag. Default: the latest
    #[arg(long, value_name = "version")]
    version: Option<String>,
    /// ID or prefix.
    #[arg(hide = true)]
    job: String,
}

pub(super) fn command() -> Command {
    Command::new("apply", "Tag a version of a job", run)
        .usage("[options] <job>")
        .example("-name=known-good -version=3 web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobTagApply, console: Console) -> Result<u8, Failure> {
    let name = name(args.name.as_deref(), "apply")?;
    let version = args.version.as_deref().map(|text| parse_index("version", text)).transpose()?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let job = format!("/v1/job/{}", path_segment(&stub.id));
    let failed = |e: &_| Failure::because(ERROR_PREFIX, e);
    let version = match version {
        Some(version) => version,
        None => {
            let (job, _) = client.get::<Value>(&job, &[]).await.map_err(|e| failed(&e))?;
            job["Version"].as_u64().unwrap_or(0)
        }
    };
    let description = args.description.clone().unwrap_or_default();
    let body = TagRequest { version: Some(version), description, latest: false };
    let path = format!("{job}/versions/{}/tag", path_segment(name));
    client.put::<_, Value>(&path, &[], &body).await.map_err(|e| failed(&e))?;
    console.line(format!("Job version {version} tagged with name {name:?}"));
    Ok(0)
}
