//! Tells what `job explain` knows about a deployment's allocations, each thing once.

use std::collections::BTreeSet;

use api::deployments::Deployment;
use api::explain::Outlook;
use model::shell::drover;
use sorting::Inserted;

use crate::hints;
use crate::http::ApiClient;
use crate::{output, reasons, view};

#[derive(Default)]
pub(super) struct Troubles {
    told: BTreeSet<String>,
    /// The waits of the last look. An ordinary start has some that pass at once.
    waits: BTreeSet<String>,
}

impl Troubles {
    pub(super) async fn news(
        &mut self,
        client: &ApiClient,
        deployment: &Deployment,
        verbose: bool,
    ) -> Vec<String> {
        let client = client.in_namespace(&deployment.namespace);
        let (job, mut lines) = (reasons::explanation(&client, &deployment.job_id).await, Vec::new());
        for failure in reasons::failures(&job, deployment.job_version).into_iter().take(reasons::FAILURES_MAX)
        {
            let line = view::explain::failure(failure, verbose);
            if self.told.insert(line.clone()) {
                lines.push(line);
                let pointer = || {
                    let logs = drover("job logs").namespace(&deployment.namespace).argument(&job.id);
                    (failure.exit_code > Some(0)).then(|| format!("Hint: `{logs}` shows the task's output."))
                };
                lines.extend(
                    reasons::last_errors(&client, failure)
                        .await
                        .or_else(pointer)
                        .filter(|text| self.told.insert(text.clone())),
                );
            }
        }
        // The deployment's own block shows its status.
        let notices = job.notices.iter().filter(|notice| {
            notice.kind != "deployment"
                && notice.outlook != Outlook::Note
                && job.version == deployment.job_version
        });
        let unplaced = job
            .groups
            .iter()
            .filter(|group| group.alive < group.wanted && group.best.is_empty() && group.failures.is_empty());
        let waits = Vec::from_iter(
            notices
                .map(|notice| notice.text.clone())
                .chain(unplaced.map(|group| format!("Task Group {:?}: {}", group.name, group.summary))),
        );
        let before = std::mem::replace(&mut self.waits, waits.iter().map(|text| gist(text)).inserted());
        let has_failed = deployment.status == model::DeploymentStatus::Failed;
        let lasting = waits.iter().filter(|text| has_failed || before.contains(&gist(text)));
        lines.extend(
            lasting
                .filter(|text| self.told.insert(gist(text)))
                .map(|text| output::visible(text).into_owned()),
        );
        let mut hints = Vec::new();
        for line in &lines {
            hints.extend(hints::to_job(&client, &job.id, line).await);
        }
        lines.extend(hints.into_iter().filter(|hint| self.told.insert(hint.clone())));
        lines
    }
}

/// The same for all allocations of a group, and for a check whose output has the time.
fn gist(text: &str) -> String {
    text.replace(|letter: char| letter.is_ascii_hexdigit(), "")
}
