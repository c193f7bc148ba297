//! Warns of the tags `https=HOST` that get no route: the cluster has no ingress, or its allow list leaves them out.

use std::collections::BTreeSet;

use api::ingress::{self, AllowList};
use model::Job;
use model::job::mistake::{Effect, Mistake};
use sorting::Inserted;
use state::State;

use crate::App;

pub(super) fn lack_of_ingress(state: &State, job: &Job) -> Option<Mistake> {
    let (group, host) = job.task_groups.iter().find_map(|group| {
        Some((group, group.all_services().find_map(|service| ingress::hosts(&service.tags).next())?))
    })?;
    state.variable(ingress::NAMESPACE, "allow").is_none().then(|| {
        let why = format!("nothing will serve the host {host:?}, because the cluster has no ingress. `drover setup ingress` adds one");
        Effect::NoIngress.mistake(&group.name, &why)
    })
}

/// It does not say who has a host, because the caller may not be allowed to read the list.
pub(super) fn warnings(app: &App, job: &Job) -> Vec<String> {
    let tags = ingress::services(job).flat_map(|service| [&service.tags, &service.canary_tags]);
    let hosts: BTreeSet<_> = tags.flat_map(|tags| ingress::hosts(tags)).inserted();
    let Some(allowed) = hosts.first().and_then(|_| allow_list(app)) else { return Vec::new() };
    let namespace = job.namespace.as_str();
    let refused = hosts.into_iter().filter(|host| allowed.namespace_of(host) != Some(namespace));
    Vec::from_iter(refused.map(|host| {
        format!(
            "the host {host:?} gets no route, because the ingress's allow list does not give it to the namespace \
             {namespace:?}; an operator can add it with `drover setup ingress -allow`"
        )
    }))
}

/// What `drover setup ingress` has stored.
fn allow_list(app: &App) -> Option<AllowList> {
    let items = app.variables().open(app.state().variable(ingress::NAMESPACE, "allow")?).ok()?;
    items.get("list")?.parse().ok()
}
