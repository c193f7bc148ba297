//! `job periodic force`: force the launch of a periodic job.

use crate::args::{General, Watch};
use crate::command::job::of_kind;
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::HttpError;
use crate::http::path_segment;
use api::job_actions::PeriodicForceResponse;
use model::ErrorCode;
use serde_json::json;

flags! {
    #[derive(Debug)]
    struct JobPeriodicForce {
        general: General,
        watch: Watch,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("force", "Force the launch of a periodic job", run)
        .usage("[options] <job id>")
        .example("backup")
        .arity(Arity::one("<job id>"))
}

async fn run(args: &JobPeriodicForce, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = of_kind(&client, &args.job, "periodic", |job| job.periodic).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}/periodic/force", path_segment(&stub.id));
    let error_prefix = format!("Error forcing periodic job {:?}", stub.id);
    // The servers answer in Nomad's words, which do not name the cause.
    let with_cause = |error: HttpError| {
        let mut failure = Failure::because(&error_prefix, &error);
        if error.has_code(ErrorCode::PeriodicInactive) {
            failure.message.push_str(if stub.parameterized_job {
                "\nThe job is parameterized. Dispatch it, and then force the job that was dispatched."
            } else {
                "\nThe job is stopped, or its periodic block is not enabled."
            });
        }
        failure
    };
    let (answer, _) =
        client.put::<_, PeriodicForceResponse>(&path, &[], &json!({})).await.map_err(with_cause)?;
    monitor_or_detach(
        &client,
        console,
        &answer.eval_id,
        &answer.warnings,
        args.watch,
        "Force periodic successful\n",
    )
    .await
}
