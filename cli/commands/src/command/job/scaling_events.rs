//! `job scaling-events`: display the most recent scaling events for a job.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use crate::{find, output};
use serde_json::Value;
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
        .get::<Value>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error listing scaling events", &e))?;
    let mut events: Vec<(&str, &Value)> = Vec::new();
    for (group, scale) in answer["TaskGroups"].as_object().into_iter().flatten() {
        events.extend(scale["Events"].as_array().into_iter().flatten().map(|event| (group.as_str(), event)));
    }
    if events.is_empty() {
        console.line("No events found");
        return Ok(0);
    }
    events.order_by_key(|(_, event)| std::cmp::Reverse(event["Time"].as_u64()));
    let mut heading = vec!["Task Group", "Count", "PrevCount"];
    if args.verbose {
        heading.extend(["Error", "Message", "Eval ID"]);
    }
    heading.push("Date");
    let mut rows: Vec<Vec<String>> = vec![heading.into_iter().map(str::to_owned).collect()];
    for (group, event) in events {
        let text = |name: &str| event[name].as_str().unwrap_or_default().to_owned();
        let number = |name: &str| event[name].as_i64().map(|n| n.to_string()).unwrap_or_default();
        let mut row = vec![group.to_owned(), number("Count"), number("PreviousCount")];
        if args.verbose {
            row.extend([
                event["Error"].as_bool().unwrap_or(false).to_string(),
                text("Message"),
                text("EvalID"),
            ]);
        }
        row.push(output::absolute(event["Time"].as_i64().unwrap_or(0)));
        rows.push(row);
    }
    console.line(output::list(&rows));
    Ok(0)
}
