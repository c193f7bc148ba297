//! `job start`: start a stopped job.

use crate::args::{General, Watch};
use crate::command::shared::monitor_or_detach;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::http::path_segment;
use clap::Args;
use serde_json::{Value, json};

#[derive(Debug, Args)]
struct JobStart {
    #[command(flatten)]
    general: General,
    #[command(flatten)]
    watch: Watch,
    /// ID or prefix.
    #[arg(hide = true)]
    job: String,
}

pub(super) fn command() -> Command {
    Command::new("start", "Start a stopped job", run)
        .usage("[options] <job>")
        .example("web")
        .arity(Arity::one("<job>"))
        .alias("start")
}

async fn run(args: &JobStart, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let failed = |e: &_| Failure::because("Error starting job", e);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let (mut job, _) = client.get::<Value>(&path, &[]).await.map_err(|e| failed(&e))?;
    if job["Stop"] != true {
        return Err(Failure::new(format!("Job {:?} has not been stopped", stub.id)));
    }
    job["Stop"] = json!(false);
    let (answer, _) =
        client.put::<_, Value>("/v1/jobs", &[], &json!({ "Job": job })).await.map_err(|e| failed(&e))?;
    if let Some(warnings) = answer["Warnings"].as_str().filter(|_| stub.multiregion.is_some()) {
        console.line(format!("Job Warnings:\n{}\n", crate::output::listed(warnings)));
    }
    console.error(
        "All scaling policies for this job were disabled when it was stopped, resubmit it to enable them again.",
    );
    monitor_or_detach(&client, console, &answer["EvalID"], args.watch, "Job start successful\n").await
}
