//! `job explain`: explain a job's placements, its failures and what it waits for.

use crate::args::{Format, General};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::hints;
use crate::http::path_segment;
use crate::{find, reasons, view};
use api::explain::JobExplanation;
use serde_json::Value;
use std::collections::BTreeSet;

flags! {
    #[derive(Debug)]
    struct JobExplain {
        general: General,
        /// Display full information
        verbose: bool,
        format: Format,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("explain", "Explain a job's placements, its failures and what it waits for", run)
        .usage("[options] <job>")
        .example("web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobExplain, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let error_prefix = "Error explaining job";
    let path = format!("/v1/job/{}/explain", path_segment(&stub.id));
    let (answer, _) =
        client.get::<Value>(&path, &[]).await.map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let explanation: JobExplanation = decode(error_prefix, &answer)?;
    console.line(view::explain::job(&explanation, args.verbose));
    let present = explanation.groups.iter().flat_map(|group| group.failures.first());
    let earlier = explanation.failed_deployment.iter().flat_map(|failed| failed.failures.first());
    let crashes = present
        .chain(earlier)
        .take(reasons::FAILURES_MAX)
        .map(|failure| reasons::last_errors(&client, failure));
    let mut texts = futures::future::join_all(crashes).await;
    texts.dedup();
    texts.iter().flatten().for_each(|text| console.line(format!("\n{text}")));
    let causes = explanation
        .groups
        .iter()
        .map(|group| &group.summary)
        .chain(&explanation.waits)
        .chain(texts.iter().flatten());
    let mut hints = BTreeSet::new();
    for cause in causes {
        hints.extend(hints::to_job(&client, &stub.id, cause).await);
    }
    hints.iter().for_each(|hint| console.line(format!("\n{hint}")));
    Ok(0)
}
