//! Lists an ingress that fails as a whole, or that is older than this release's. No upgrade changes its job, and it faces
//! the internet.

use api::default_images::{self, TRAEFIK};
use model::JobKey;
use model::condition::{ConditionKind, Conditions, Fault, SubjectType};
use model::ingress::{self, NAMESPACE, PROXY_JOB};
use state::State;

use super::Item;
use super::notes::printable;
use crate::App;

pub(super) fn items(app: &App, state: &State) -> impl Iterator<Item = Item> {
    let failure = app.ingress().failure(state).and_then(|failure| Conditions::of(vec![failure], None));
    let outdated =
        outdated(state).map(|reason| Fault { kind: ConditionKind::IngressOutdated, reason }.into());
    let item = |conditions| Item {
        subject: SubjectType::Job,
        namespace: NAMESPACE.to_owned(),
        id: PROXY_JOB.to_owned(),
        conditions,
    };
    failure.into_iter().chain(outdated).map(item)
}

fn outdated(state: &State) -> Option<String> {
    let job = state.job(&JobKey::new(NAMESPACE, PROXY_JOB)).filter(|job| !job.stop)?;
    let task = job.task_groups.iter().flat_map(|group| &group.tasks).find(|task| task.name == "traefik")?;
    let image = task.config.0.get("image").and_then(|image| image.as_str()).unwrap_or_default();
    if default_images::is_older(image, TRAEFIK) {
        return Some(format!(
            "The job {PROXY_JOB} runs {}, which is older than {TRAEFIK} and may have known security holes. Run \
             `drover setup ingress` again with your flags. If they include -traefik, name a newer image there.",
            printable(image)
        ));
    }
    (!ingress::has_keeper(job)).then(|| {
        format!(
            "An earlier release has set up the job {PROXY_JOB}. It does not limit headers and streams, and its hosts are not \
             watched. Run `drover setup ingress` again with your flags, and with a Traefik as new as {TRAEFIK}."
        )
    })
}
