//! `job revert`: revert to a prior version of the job.

use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::{ApiClient, path_segment};
use api::job::Job;
use api::job_actions::RevertRequest;
use api::jobs::{JobVersions, RegisterResponse};
use model::ErrorCode;
use model::shell::drover;

flags! {
    #[derive(Debug)]
    struct JobRevert {
        general: General,
        watch: Watch,
        /// With drops-data, revert even to a version that lacks a volume or a sticky disk of the present one
        accept: Vec<String> = value("name"),
        /// The job, and its version or the name of a tag.
        arguments: Vec<String> = argument(),
    }
}

const ARGUMENTS: &str = "This command takes one or two arguments: <job> [<version|tag>]";

pub(super) fn command() -> Command {
    Command::new("revert", "Revert to a prior version of the job", run)
        .usage("[options] <job> [<version|tag>]")
        .note("Without a version or a tag, the job goes back one revision and keeps its present counts.")
        .example("web")
        .arity(Arity::between(1, 2, ARGUMENTS))
}

async fn run(args: &JobRevert, console: Console) -> Result<u8, Failure> {
    let [prefix, version @ ..] = &args.arguments[..] else { return Err(Failure::new(ARGUMENTS)) };
    let client = client(&args.general)?;
    let stub = find::job(&client, prefix).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let number = match version.first().map(|version| (version.parse::<u64>(), version)) {
        Some((Ok(number), _)) => number,
        Some((Err(_), tag)) => tagged(&client, &path, tag, &stub.id).await?,
        // A server that knows no revisions then refuses the request.
        None => current(&client, &path).await.unwrap_or(u64::MAX),
    };
    let (job_id, previous_release) = (stub.id.clone(), version.is_empty());
    let accept = Some(args.accept.iter().flat_map(|names| names.split(',')).map(str::to_owned).collect());
    let body =
        RevertRequest { accept, job_id, job_version: number, previous_release, ..RevertRequest::default() };
    match client.put::<_, RegisterResponse>(&format!("{path}/revert"), &[], &body).await {
        Ok((answer, _)) => {
            monitor_or_detach(&client, console, &answer.eval_id, &answer.warnings, args.watch, "").await
        }
        Err(error) if previous_release => Err(Failure::because("Error reverting the job", &error)),
        Err(_) if current(&client, &path).await == Some(number) => Err(Failure::new(format!(
            "Job {:?} is at version {number} already. `{}` lists its versions.",
            stub.id,
            drover("job history").namespace(&stub.namespace).argument(&stub.id)
        ))),
        Err(error) if error.has_code(ErrorCode::UnknownJobVersion) => {
            Err(Failure::because("Error retrieving job versions", &error))
        }
        Err(error) => Err(Failure::because("Error reverting the job", &error)),
    }
}

/// The job's version; `None` if it cannot be read.
async fn current(client: &ApiClient, path: &str) -> Option<u64> {
    client.get_typed::<Job>(path, &[]).await.ok()?.0.version
}

async fn tagged(client: &ApiClient, path: &str, tag: &str, id: &str) -> Result<u64, Failure> {
    let error_prefix = "Error retrieving job versions";
    let (answer, _) = client
        .get_typed::<JobVersions>(&format!("{path}/versions"), &[])
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    let found = answer
        .versions
        .iter()
        .find(|job| job.version_tag.as_ref().is_some_and(|version_tag| version_tag.name == tag));
    found
        .and_then(|job| job.version)
        .ok_or_else(|| Failure::new(format!("{error_prefix}: version tag {tag} not found for job {id}")))
}
