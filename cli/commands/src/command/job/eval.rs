//! `job eval`: force an evaluation for the job.

use crate::args::{General, Watch};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use api::job_actions::{EvalOptions, EvaluateRequest};
use api::jobs::RegisterResponse;

flags! {
    #[derive(Debug)]
    struct JobEval {
        general: General,
        watch: Watch,
        /// Reschedule failed allocations even if they are not yet eligible
        force_reschedule: bool,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("eval", "Force an evaluation for the job", run)
        .usage("[options] <job>")
        .example("-force-reschedule web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobEval, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let eval_options = EvalOptions { force_reschedule: args.force_reschedule };
    let body = EvaluateRequest { job_id: stub.id.clone(), eval_options };
    let path = format!("/v1/job/{}/evaluate", path_segment(&stub.id));
    let (answer, _) = client
        .put::<_, RegisterResponse>(&path, &[], &body)
        .await
        .map_err(|e| Failure::because("Error evaluating job", &e))?;
    let id = &answer.eval_id;
    if args.watch.detach {
        let id = crate::output::id(id, args.watch.verbose);
        console.line(format!("Created eval ID: {id:?} "));
        return Ok(0);
    }
    crate::monitor::evaluation(&client, console, id, args.watch.verbose).await
}
