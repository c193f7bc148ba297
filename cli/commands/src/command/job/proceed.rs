//! `job proceed`: let an update, a drain or a rolling restart go on although members of the group do not serve.

use api::attention::Proceeding;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use crate::output::visible;
use crate::{find, flags};

flags! {
    #[derive(Debug)]
    struct JobProceed {
        general: General,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("proceed", "Let the job's stops go on without the members that they wait for", run)
        .note("This can cost a clustered service its quorum. It holds until the member serves again, and at most for an hour. \
             After a restore, it also lets the job make the volumes of its own that no node has reported.")
        .usage("[options] <job>")
        .example("etcd")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobProceed, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let job = find::job(&client, &args.job).await?;
    let path = format!("/v1/operator/attention/proceed/{}", path_segment(&job.id));
    let written =
        client.in_namespace(&job.namespace).put::<_, Proceeding>(&path, &[], &serde_json::json!({})).await;
    let (Proceeding { without, new_volumes }, _) =
        written.map_err(|error| Failure::because("Error proceeding", &error))?;
    if !new_volumes.is_empty() {
        console.line(format!("The job gets new, empty volumes: {}", visible(&new_volumes.join(", "))));
    } else if without.is_empty() {
        return Err(Failure::new(format!(
            "No stop of job {:?} waits for the rest of its group. If an update or a rolling restart waits for an allocation \
             that it has started itself, `drover alloc stop` on that one tries another.",
            job.id
        )));
    }
    if !without.is_empty() {
        console.line(format!("For the next hour, stops do not wait for {}", visible(&without.join(", "))));
    }
    Ok(0)
}
