//! Warns of the tags `https=HOST` that get no route: the cluster has no ingress, or its allow list leaves them out.
//! It also warns of a missing password, of a lost restriction, and of tags that the ingress does not read.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use api::ingress::{self, AllowList, InvalidTag, Options, Tag};
use model::Job;
use model::job::mistake::{Effect, MISTAKES_MAX, Mistake};
use model::shell::drover;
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

/// A cluster may run a Traefik of its own beside the ingress, so this warning has a name with which to accept it.
pub(super) fn ignored_tags(state: &State, job: &Job) -> Option<Mistake> {
    job.task_groups.iter().find_map(|group| {
        let tag = group.all_services().find_map(|service| {
            let mut tags = service.tags.iter().filter(|tag| tag.starts_with("traefik.") && *tag != "traefik.enable=false");
            let asks_ingress = service.tags.iter().any(|tag| ingress::asked_host(tag).is_some());
            tags.next().filter(|_| asks_ingress || state.variable(ingress::NAMESPACE, model::ingress::ALLOW).is_some())
        })?;
        // The value may be a password's hash.
        let key = tag.split('=').next().unwrap_or_default();
        let why = format!(
            "Drover's ingress ignores Traefik's tags, such as {key:?}, so they give no route and restrict none. Its own \
             tag is \"https=HOST/PATH password=logins/NAME allow=RANGES grpc\", in which only the host is required"
        );
        Some(Effect::TraefikTags.mistake(&group.name, &why))
    })
}

/// Warns of each host or path that still leads to the job, and has lost its password or its list of addresses.
pub(super) fn lost_restrictions(old: &Job, job: &Job) -> Vec<Mistake> {
    let (before, after) = (places(old), places(job));
    let all: BTreeSet<_> = before.keys().chain(after.keys()).inserted();
    let lost = all.into_iter().filter_map(|place| {
        let ((_, old), (group, new)) = (route_of(&before, place)?, route_of(&after, place)?);
        // A closed route admits no request.
        let (old, new) = (old.as_ref().ok()?, new.as_ref().ok()?);
        let what = if old.logins.is_some() && new.logins.is_none() {
            "a password"
        } else if !old.allowed.is_empty() && new.allowed.is_empty() {
            "an allowed address"
        } else {
            return None;
        };
        let why = format!("the running version serves {place:?} only with {what}, and this one also without");
        Some(Effect::DropsRestriction.mistake(group, &why))
    });
    lost.collect()
}

/// Warns of each restricted path that a further host of the same service begins to serve without a restriction.
///
/// A restriction of a whole host is left out, because an application often tells its hosts apart.
pub(super) fn bypassed_restrictions(state: &State, job: &Job) -> Vec<Mistake> {
    let known = LazyCell::new(|| state.job(&job.key()).map(|old| bypasses(old)).unwrap_or_default());
    let new = bypasses(job).into_iter().filter(|(bypass, _)| !known.contains_key(bypass));
    new.map(|((restricted, open), group)| {
        let why =
            format!("{restricted:?} has a restriction, and the same service serves {open:?} without one");
        Effect::DropsRestriction.mistake(group, &why)
    })
    .take(MISTAKES_MAX)
    .collect()
}

/// The group of each restricted host and path, with the same path on the first of its service's hosts that is open.
fn bypasses(job: &Job) -> BTreeMap<(String, String), &str> {
    let places = LazyCell::new(|| places(job));
    let is_open = |place: &String, own: &BTreeSet<String>| {
        let route = covering(place).find_map(|route| places.get_key_value(route));
        route.is_some_and(|(route, (_, options))| {
            own.contains(route) && options.as_ref().is_ok_and(|options| !options.restricts())
        })
    };
    let mut bypasses = BTreeMap::new();
    for group in &job.task_groups {
        for service in group.all_services() {
            let tags = Vec::from_iter(Tag::all(&service.tags).map(|(_, tag)| tag));
            let own: BTreeSet<_> = tags.iter().map(|tag| format!("{}{}", tag.host, tag.path)).inserted();
            let hosts: BTreeSet<_> = tags.iter().map(|tag| &tag.host).inserted();
            let restricted = tags
                .iter()
                .filter(|tag| !tag.path.is_empty() && tag.options.as_ref().is_ok_and(Options::restricts));
            for tag in restricted.take(MISTAKES_MAX) {
                let mut same_path = hosts.iter().map(|host| format!("{host}{}", tag.path));
                if let Some(open) = same_path.find(|place| is_open(place, &own)) {
                    bypasses.insert((format!("{}{}", tag.host, tag.path), open), group.name.as_str());
                }
            }
        }
    }
    bypasses
}

/// The group and the options of each host with its path.
type Places<'a> = BTreeMap<String, (&'a str, Result<Options, InvalidTag>)>;

fn places(job: &Job) -> Places<'_> {
    let mut places = Places::new();
    for group in &job.task_groups {
        for (_, tag) in group.all_services().flat_map(|service| Tag::all(&service.tags)) {
            let known = places.entry(tag.host + &tag.path).or_insert((&group.name, Ok(Options::default())));
            if known.1.as_ref().is_ok_and(|options| !options.restricts()) {
                known.1 = tag.options;
            }
        }
    }
    places
}

/// The entry with the longest path that covers the place.
fn route_of<'p, 'a>(
    places: &'p Places<'a>,
    place: &str,
) -> Option<&'p (&'a str, Result<Options, InvalidTag>)> {
    covering(place).find_map(|place| places.get(place))
}

/// The place itself, and then each shorter path up to the bare host.
fn covering(place: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(place), |place| Some(place.rsplit_once('/')?.0))
}

/// It does not say who has a host, because the caller may not be allowed to read the list.
pub(super) fn warnings(app: &App, job: &Job) -> Vec<String> {
    let lists = || ingress::services(job).flat_map(|service| [&service.tags, &service.canary_tags]);
    let hosts: BTreeSet<_> = lists().flat_map(|tags| ingress::hosts(tags)).inserted();
    let near_misses: BTreeSet<_> =
        lists().flat_map(|tags| tags.iter()).filter_map(|tag| ingress::near_miss(tag)).inserted();
    let is_concerned = !hosts.is_empty() || !near_misses.is_empty();
    let Some(allowed) = is_concerned.then(|| allow_list(app)).flatten() else { return Vec::new() };
    let (state, namespace) = (app.state(), job.namespace.as_str());
    let refused = hosts.iter().filter(|host| allowed.namespace_of(host) != Some(namespace));
    let mut warnings = Vec::from_iter(refused.map(|host| {
        format!(
            "the host {host:?} gets no route, because the ingress's allow list does not give it to the namespace \
             {namespace:?}; an operator can add it with `drover setup ingress -allow`"
        )
    }));
    let meant = near_misses
        .iter()
        .filter(|host| !hosts.contains(host.as_str()) && allowed.namespace_of(host) == Some(namespace));
    warnings.extend(meant.map(|host| {
        format!("the host {host:?} gets no route; if it should, write its tag as \"https={host}\"")
    }));
    let logins: BTreeSet<_> =
        lists().flat_map(|tags| Tag::all(tags)).filter_map(|(_, tag)| tag.options.ok()?.logins).inserted();
    warnings.extend(logins.iter().filter(|path| state.variable(namespace, path).is_none()).map(|path| {
        let put = drover("var put").flag("-namespace", namespace).argument(path).argument("USER=PASSWORD");
        format!("a route stays closed until its variable exists: `{put}`")
    }));
    warnings
}

/// What `drover setup ingress` has stored.
fn allow_list(app: &App) -> Option<AllowList> {
    let items = app.variables().open(app.state().variable(ingress::NAMESPACE, "allow")?).ok()?;
    items.get("list")?.parse().ok()
}
