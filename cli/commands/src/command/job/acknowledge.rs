//! `job acknowledge`: take note of a past failure, so that it needs no attention any more.

use api::attention::Acknowledged;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use crate::{find, flags};

flags! {
    #[derive(Debug)]
    struct JobAcknowledge {
        general: General,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("acknowledge", "Stop listing a past failure of the job as needing attention", run)
        .note("This covers a failed run or deployment, a skipped launch, a disk that was not migrated, and a kill for memory.")
        .usage("[options] <job>")
        .example("dump")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobAcknowledge, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let job = find::job(&client, &args.job).await?;
    let path = format!("/v1/operator/attention/acknowledge/{}", path_segment(&job.id));
    let client = client.in_namespace(&job.namespace);
    let written = client.put::<_, Acknowledged>(&path, &[], &serde_json::json!({})).await;
    let (Acknowledged { kinds }, _) =
        written.map_err(|error| Failure::because("Error acknowledging", &error))?;
    if kinds.is_empty() {
        return Err(Failure::new(format!(
            "Job {:?} has no condition about a past event. What is still going wrong cannot be acknowledged.",
            job.id
        )));
    }
    console.line(format!("Acknowledged until it happens again: {}", kinds.join(", ")));
    Ok(0)
}
