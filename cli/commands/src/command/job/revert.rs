//! `job revert`: revert to a prior version of the job.

use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::{ApiClient, path_segment};
use api::job_actions::RevertRequest;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct JobRevert {
        general: General,
        watch: Watch,
        /// The job, and its version or the name of a tag.
        arguments: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("revert", "Revert to a prior version of the job", run)
        .usage("[options] <job> <version|tag>")
        .example("web 3")
        .arity(Arity::exactly(2, "This command takes two arguments: <job> <version|tag>"))
}

async fn run(args: &JobRevert, console: Console) -> Result<u8, Failure> {
    let [prefix, version] = &args.arguments[..] else {
        return Err(Failure::new("This command takes two arguments: <job> <version|tag>"));
    };
    let client = client(&args.general)?;
    let stub = find::job(&client, prefix).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let error_prefix = "Error retrieving job versions";
    let number = match version.parse::<u64>() {
        Ok(number) => number,
        Err(_) => tagged(&client, &path, version, &stub.id).await?,
    };
    let body = RevertRequest { job_id: stub.id.clone(), job_version: number, ..RevertRequest::default() };
    match client.put::<_, Value>(&format!("{path}/revert"), &[], &body).await {
        Ok((answer, _)) => monitor_or_detach(&client, console, &answer["EvalID"], args.watch, "").await,
        Err(_) if is_current(&client, &path, number).await => Err(Failure::new(format!(
            "Job {:?} is at version {number} already. 'drover job history {}' lists its versions.",
            stub.id,
            crate::output::visible(&stub.id)
        ))),
        Err(error) => Err(Failure::because(error_prefix, &error)),
    }
}

/// False also if the job cannot be read.
async fn is_current(client: &ApiClient, path: &str, version: u64) -> bool {
    client.get::<Value>(path, &[]).await.is_ok_and(|(job, _)| job["Version"] == version)
}

async fn tagged(client: &ApiClient, path: &str, tag: &str, id: &str) -> Result<u64, Failure> {
    let error_prefix = "Error retrieving job versions";
    let (answer, _) = client
        .get::<Value>(&format!("{path}/versions"), &[])
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    let mut versions = answer["Versions"].as_array().into_iter().flatten();
    let found = versions.find(|job| job["VersionTag"]["Name"].as_str() == Some(tag));
    found
        .and_then(|job| job["Version"].as_u64())
        .ok_or_else(|| Failure::new(format!("{error_prefix}: version tag {tag} not found for job {id}")))
}
