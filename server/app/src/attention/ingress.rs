//! Warns of an ingress that is older than this release's. No upgrade changes its jobs, and it faces the internet.

use api::default_images::{self, LEGO, TRAEFIK};
use api::ingress::{ACME_JOB, NAMESPACE, PROXY_JOB};
use model::condition::{ConditionKind, Fault, SubjectType};
use model::{JobKey, Task};
use state::State;

use super::Item;
use super::notes::printable;

/// The proxy of 0.5.0 lacks this option. With the driver `exec`, nothing else shows the age of the job.
const HEADER_LIMIT: &str = "--entrypoints.https.http.maxheaderbytes";

pub(super) fn warnings(state: &State) -> impl Iterator<Item = Item> {
    [(PROXY_JOB, "traefik", TRAEFIK), (ACME_JOB, "lego", LEGO)].into_iter().filter_map(|(id, name, default)| {
        let job = state.job(&JobKey::new(NAMESPACE, id)).filter(|job| !job.stop)?;
        let task = job.task_groups.iter().flat_map(|group| &group.tasks).find(|task| task.name == name)?;
        let image = task.config.0.get("image").and_then(|image| image.as_str()).unwrap_or_default();
        let reason = if default_images::is_older(image, default) {
            format!(
                "The job {id} runs {}, which is older than {default} and may have known security holes. Run \
                 `drover setup ingress` again with your flags. If they include -{name}, name a newer image there.",
                printable(image)
            )
        } else if id == PROXY_JOB && !limits_headers(task) {
            format!(
                "The job {id} does not limit headers and streams, so visitors can use up its memory. Run \
                 `drover setup ingress` again with your flags, and with a Traefik as new as {default}."
            )
        } else {
            return None;
        };
        let fault = Fault { kind: ConditionKind::IngressOutdated, reason };
        Some(Item { namespace: NAMESPACE.to_owned(), ..Item::new(SubjectType::Job, id.to_owned(), fault) })
    })
}

fn limits_headers(task: &Task) -> bool {
    let args = task.config.0.get("args").and_then(|args| args.as_array());
    let mut args = args.into_iter().flatten().filter_map(|arg| arg.as_str());
    args.any(|arg| arg.to_lowercase().starts_with(HEADER_LIMIT))
}
