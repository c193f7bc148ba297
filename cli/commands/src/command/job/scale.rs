//! `job scale`: change the count of a group.

use crate::args::{General, Watch};
use crate::command::shared::{monitor_or_detach, parse_index};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use api::job_actions::ScaleRequest;
use api::job_actions::ScaleStatus;
use api::jobs::RegisterResponse;
use api::time::Flag;
use model::wire::Map;

flags! {
    #[derive(Debug)]
    struct JobScale {
        general: General,
        watch: Watch,
        /// Scale only if the job has this JobModifyIndex
        check_index: Option<String> = value("index"),
        /// Let failed soft-mandatory Sentinel policies only warn. Needs the capability sentinel-override
        policy_override: bool,
        /// The job, its group where there are several, and the count.
        arguments: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("scale", "Change the count of a group", run)
        .usage("[options] <job> [<group>] <count>")
        .example("web api 5")
        .arity(
            Arity::between(2, 3, "Command requires at least two arguments and no more than three")
                .without_help(),
        )
}

async fn run(args: &JobScale, console: Console) -> Result<u8, Failure> {
    let (prefix, group, count) = match &args.arguments[..] {
        [job, count] => (job, None, count),
        [job, group, count] => (job, Some(group.clone()), count),
        _ => return Err(Failure::new("Command requires at least two arguments and no more than three")),
    };
    let wanted = gotext::strconv::atoi(count)
        .map_err(|error| Failure::new(format!("Failed to convert count string to int: {error}")))?;
    let client = client(&args.general)?;
    let stub = find::job(&client, prefix).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let failed = |e: &_| Failure::because("Error querying job", e);
    // A token that may only scale can read this, but not the job.
    let (status, _) =
        client.get_typed::<ScaleStatus>(&format!("{path}/scale"), &[]).await.map_err(|e| failed(&e))?;
    let groups: Vec<String> = status.task_groups.into_keys().collect();
    let group = match group {
        Some(group) if groups.contains(&group) => group,
        Some(group) => return Err(Failure::new(format!("Group {group} not found within job"))),
        None if groups.len() == 1 => groups[0].clone(),
        None => {
            return Err(Failure::new(format!(
                "Group name required: the job has {}",
                crate::output::visible(&groups.join(", "))
            )));
        }
    };
    let mut body = ScaleRequest {
        count: Some(wanted),
        target: Map([("Group".to_owned(), group)].into()),
        message: "submitted using the Nomad CLI".to_owned(),
        policy_override: args.policy_override,
        ..ScaleRequest::default()
    };
    if let Some(text) = args.check_index.as_deref().filter(|text| !text.is_empty()) {
        body.enforce_index = Flag(true);
        body.job_modify_index = parse_index("check-index", text)?;
    }
    let (answer, _) = client
        .put::<_, RegisterResponse>(&format!("{path}/scale"), &[], &body)
        .await
        .map_err(|e| Failure::because("Error submitting scaling request", &e))?;

    monitor_or_detach(
        &client,
        console,
        &answer.eval_id,
        &answer.warnings,
        args.watch,
        "Job scale successful\n",
    )
    .await
}
