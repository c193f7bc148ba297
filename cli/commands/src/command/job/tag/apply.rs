//! `job tag apply`: tag a version of a job.

use super::{ERROR_PREFIX, name};
use crate::args::General;
use crate::command::shared::parse_index;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use api::job::Job;
use api::job_actions::TagRequest;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct JobTagApply {
        general: General,
        /// Name of the tag
        name: Option<String> = value("name"),
        /// Description of the tag
        description: Option<String> = value("text"),
        /// The version to tag. Default: the latest
        version: Option<String> = value("version"),
        /// ID or prefix.
        job: String = argument(),
    }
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
            let (job, _) = client.get_typed::<Job>(&job, &[]).await.map_err(|e| failed(&e))?;
            job.version.unwrap_or(0)
        }
    };
    let description = args.description.clone().unwrap_or_default();
    let body = TagRequest { version: Some(version), description, latest: false };
    let path = format!("{job}/versions/{}/tag", path_segment(name));
    client.put::<_, Value>(&path, &[], &body).await.map_err(|e| failed(&e))?;
    console.line(format!("Job version {version} tagged with name {name:?}"));
    Ok(0)
}
