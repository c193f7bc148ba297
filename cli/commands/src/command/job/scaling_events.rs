//! `job scaling-events`: display the most recent scaling events for a job.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use crate::{find, output};
use api::job_actions::ScaleStatus;
use sorting::SliceOrder;

flags! {
    #[derive(Debug)]
    struct JobScalingEvents {
        general: General,
        /// Display full information
        verbose: bool,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("scaling-events", "Display the most recent scaling events for a job", run)
        .usage("[options] <job>")
        .example("web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobScalingEvents, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}/scale", path_segment(&stub.id));
    let (answer, _) = client
        .get_typed::<ScaleStatus>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error listing scaling events", &e))?;
    let mut events = Vec::new();
    for (group, scale) in &answer.task_groups {
        events.extend(scale.events.iter().map(|event| (group.as_str(), event)));
    }
    if events.is_empty() {
        console.line("No events found");
        return Ok(0);
    }
    events.order_by_key(|(_, event)| std::cmp::Reverse(event.time_ns));
    let mut heading = vec!["Task Group", "Count", "PrevCount"];
    if args.verbose {
        heading.extend(["Error", "Message", "Eval ID"]);
    }
    heading.push("Date");
    let mut rows: Vec<Vec<String>> = vec![heading.into_iter().map(str::to_owned).collect()];
    for (group, event) in events {
        let count = event.count.map(|count| count.to_string()).unwrap_or_default();
        let mut row = vec![group.to_owned(), count, event.previous_count.to_string()];
        if args.verbose {
            row.extend([
                event.error.to_string(),
                event.message.clone(),
                event.eval_id.clone().unwrap_or_default(),
            ]);
        }
        row.push(output::absolute(event.time_ns));
        rows.push(row);
    }
    console.line(output::list(&rows));
    Ok(0)
}
