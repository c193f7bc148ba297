//! `eval delete`: delete evaluations.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::{ApiClient, path_segment};
use crate::output;
use crate::{find, flags};
use api::actions::{EvalCount, EvalDeleteRequest, EvalsDeleted};
use api::evaluations::Evaluation;
use api::operator::SchedulerAnswer;
use model::shell::drover;

flags! {
    #[derive(Debug)]
    struct EvalDelete {
        general: General,
        /// Filter the results with this expression
        filter: Option<String> = value("expression"),
        /// Do not ask for confirmation
        yes: bool,
        evaluation: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("delete", "Delete evaluations", run)
        .usage("[options] [<evaluation>]")
        .note("Pause the evaluation broker first, with operator scheduler set-config.")
        .example(r#"-filter='Status == "pending"'"#)
        .arity(Arity::at_most(1, "This command takes zero or one argument"))
}

async fn run(args: &EvalDelete, console: Console) -> Result<u8, Failure> {
    let filter = args.filter.as_deref().filter(|filter| !filter.is_empty());
    if args.evaluation.is_none() && filter.is_none() {
        return Err(Failure::new("At least one evaluation ID or -filter is required"));
    }
    if args.evaluation.is_some() && filter.is_some() {
        return Err(Failure::new("Only one of an evaluation ID and -filter can be given"));
    }
    let client = client(&args.general)?;
    require_paused_broker(&client, console).await?;
    match (&args.evaluation, filter) {
        (Some(id), _) => {
            let failed = |e: &_| Failure::because("Error deleting evaluation", e);
            let listed =
                client.get_typed::<Vec<Evaluation>>("/v1/evaluations", &[("prefix", find::even(id))]).await;
            let ids = listed.into_iter().flat_map(|(all, _)| all).map(|eval| eval.id).collect();
            let id = &find::whole_id(id, ids, "evaluations")?;
            let path = format!("/v1/evaluation/{}", path_segment(id));
            client.get_typed::<Evaluation>(&path, &[]).await.map_err(|e| failed(&e))?;
            let body = EvalDeleteRequest { eval_ids: Some(vec![id.to_owned()]), filter: String::new() };
            client
                .delete_with::<_, EvalsDeleted>("/v1/evaluations", &[], &body)
                .await
                .map_err(|e| failed(&e))?;
            console.line(format!("Successfully deleted 1 evaluation: {:?}", output::id(id, true)));
            Ok(0)
        }
        (None, filter) => delete_matching(args, &client, console, filter.unwrap_or_default()).await,
    }
}

/// Fails unless the eval broker is paused, which deletion requires.
async fn require_paused_broker(client: &ApiClient, console: Console) -> Result<(), Failure> {
    let path = "/v1/operator/scheduler/configuration";
    let (config, _) = client
        .get_typed::<SchedulerAnswer>(path, &[])
        .await
        .map_err(|e| Failure::because("Error deleting evaluation", &e))?;
    if config.scheduler_config.pause_eval_broker {
        return Ok(());
    }
    let hint = |when: &str, verb: &str, on: bool| {
        let set = drover("operator scheduler set-config").flag("-pause-eval-broker=", on);
        format!("{when} {verb} the eval broker by running \"{set}\"")
    };
    console.line(hint("To delete evaluations you must first", "pause", true));
    console.line(hint("After the deletion is complete,", "unpause", false));
    Err(Failure::new("Eval broker is not paused"))
}

async fn delete_matching(
    args: &EvalDelete,
    client: &ApiClient,
    console: Console,
    filter: &str,
) -> Result<u8, Failure> {
    let failed = |e: &_| Failure::because("Error deleting evaluations", e);
    let (answer, _) = client
        .get_typed::<EvalCount>("/v1/evaluations/count", &[("filter", filter)])
        .await
        .map_err(|e| failed(&e))?;
    let count = answer.count;
    if count == 0 {
        return Err(Failure::new("failed to find any evals that matched filter criteria"));
    }
    let question = format!("Are you sure you want to delete {count} evals?");
    if !args.yes && !console.confirm(&question, "Cancelling eval deletion")? {
        return Ok(0);
    }
    let body = EvalDeleteRequest { eval_ids: None, filter: filter.to_owned() };
    let (answer, _) =
        client.delete_with::<_, EvalsDeleted>("/v1/evaluations", &[], &body).await.map_err(|e| failed(&e))?;
    let count = answer.count;
    let noun = if count == 1 { "evaluation" } else { "evaluations" };
    console.line(format!("Successfully deleted {count} {noun}"));
    Ok(0)
}
