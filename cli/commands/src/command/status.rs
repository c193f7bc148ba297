//! `status`: display the status of the resource with the given ID.

use crate::args::{Format, General, NameFormatArgs};
use crate::command::deployment::status::DeploymentStatus;
use crate::command::eval::status::EvalStatus;
use crate::command::shared::raw;
use crate::command::{alloc, deployment, eval, job, namespace, node};
use crate::console::{Console, Failure, client};
use crate::definition::{Command, Completion};
use crate::find;
use crate::flags;
use api::allocations::Allocation;

flags! {
    #[derive(Debug)]
    struct StatusArgs {
        general: General,
        /// Display full information
        verbose: bool,
        /// Output the status in JSON format
        json: bool,
        /// ID or prefix of a job, allocation, node, evaluation or deployment. Only the last is used. Without one, jobs
        /// are listed.
        identifiers: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display the status of the resource with the given ID", run)
        .usage("[options] <identifier>").note("<identifier> is the ID of a job, allocation, node, evaluation or deployment, a prefix of such an \
             ID, or the name of a node. Without it, the command lists all jobs.").example("web")
        .completes(Completion::Ids(&["jobs", "allocs", "nodes", "deployment", "evals"]))
        .repeats_flag_errors()
}

async fn run(args: &StatusArgs, console: Console) -> Result<u8, Failure> {
    let format = Format { json: args.json, t: None };
    let raw = raw(&format)?;
    let client = client(&args.general)?;
    let Some(asked) = args.identifiers.last() else {
        return job::status::list(&client, console, raw.as_ref()).await;
    };
    let (context, id) = find::anything(&client, asked).await?;
    let (general, verbose, raw) = (args.general.clone(), args.verbose, raw.as_ref());
    match context.as_str() {
        "jobs" => {
            let job = find::job(&client, &id).await?;
            job::status::print_found(&client, console, &job, &general, verbose, raw).await
        }
        "allocs" => {
            let (alloc, _) = client
                .get_typed::<Allocation>(&format!("/v1/allocation/{id}"), &[])
                .await
                .map_err(|e| Failure::because("Error querying allocation", &e))?;
            let client = client.in_namespace(&alloc.namespace);
            alloc::status::print_one(&client, console, &id, alloc::status::Detail::Usual, verbose, raw).await
        }
        "nodes" => node::status::print_found(&client, console, &id, verbose, raw).await,
        "evals" => {
            let args = EvalStatus { general, monitor: false, verbose, format, evaluation: id };
            eval::status::run(&args, console).await
        }
        "deployment" => {
            let args = DeploymentStatus {
                general,
                verbose,
                monitor: false,
                _wait: None,
                format,
                deployment: Some(id),
            };
            deployment::status::run(&args, console).await
        }
        "namespaces" => namespace::status::run(&NameFormatArgs { general, format, name: id }, console).await,
        _ => Err(Failure::new(format!("Unable to resolve ID: {asked:?}"))),
    }
}
