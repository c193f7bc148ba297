//! Decides which job has each host that a tag `https=HOST` asks for, and where its requests go.
//! See `docs/internals/ingress.md`.

mod claims;
mod for_templates;
mod route;
mod traefik;

use std::collections::BTreeMap;

use api::ingress::AllowList;
use model::Job;
use model::ingress::ROUTES_MAX;
use sorting::SliceOrder;
use state::State;

use claims::Claim;
use route::Room;
pub use route::{Backend, Route};

/// One job with many wrong tags does not hide another's refusal, and one namespace hides no other's.
const REFUSALS_OF_JOB_MAX: usize = 20;
const REFUSALS_OF_NAMESPACE_MAX: usize = 100;

/// What the operator has decided.
pub struct Rules<'a> {
    pub allowed: &'a AllowList,
    /// The most routes of a namespace.
    pub limit: usize,
    /// A namespace that the reader does not see keeps its hosts, and has no routes.
    pub sees_namespace: &'a dyn Fn(&str) -> bool,
    pub logins: &'a Logins<'a>,
}

/// Gives the users of a namespace's variable as lines of `htpasswd`, or why there are none.
pub type Logins<'a> = dyn Fn(&str, &str) -> Result<Vec<String>, String> + 'a;

/// It holds no index, so its hash changes only when a proxy has to act.
#[derive(Default, Hash)]
pub struct Routes {
    pub hosts: BTreeMap<String, Host>,
    /// By namespace. Stopped jobs have none.
    pub refusals: BTreeMap<String, Vec<Refusal>>,
}

#[derive(Hash)]
pub struct Host {
    pub namespace: String,
    /// By path, which is empty for the whole host.
    pub routes: BTreeMap<String, Route>,
}

/// Why a tag leads nowhere.
#[derive(Hash, PartialEq, Eq)]
pub struct Refusal {
    pub host: String,
    pub job_id: String,
    pub sentence: String,
}

/// A host with the claim that has won each of its paths.
type Won<'a> = (String, BTreeMap<String, Claim<'a>>);

impl Host {
    /// True if it has an instance of any health.
    pub fn is_registered(&self) -> bool {
        self.routes.values().any(|route| route.instances > 0)
    }
}

impl Routes {
    pub fn of(state: &State, rules: &Rules<'_>) -> Routes {
        let mut routes = Routes::default();
        let mut in_turns = Vec::new();
        for (namespace, claims) in claims::by_namespace(state, rules) {
            let mut hosts = Vec::from_iter(routes.owners(state, rules, namespace, claims));
            hosts.order_by_key(|(_, paths)| paths.values().map(Claim::rank).min());
            let mut count = 0;
            for (host, paths) in hosts {
                if count + paths.len() > rules.limit {
                    let why = format!("its namespace has the limit of {} hosts and paths", rules.limit);
                    paths.iter().for_each(|(path, claim)| routes.refuse(&host, path, claim.job, &why));
                } else {
                    count += paths.len();
                    in_turns.push((count, namespace, (host, paths)));
                }
            }
        }
        // The namespaces take turns, so the limit for all costs only those that have the most.
        in_turns.order_by_key(|(count, ..)| *count);
        let (mut count, mut rooms) = (0, BTreeMap::<&str, Room>::new());
        for (_, namespace, (host, paths)) in in_turns {
            count += paths.len();
            if count > ROUTES_MAX {
                let why = format!("the ingress has the limit of {ROUTES_MAX} hosts and paths");
                paths.iter().for_each(|(path, claim)| routes.refuse(&host, path, claim.job, &why));
            } else {
                routes.add(state, rules, rooms.entry(namespace).or_default(), namespace, (host, paths));
            }
        }
        routes
    }

    /// True if a change of allocations alone can change the routes: an unattended instance may be replaced.
    pub fn follows_allocations(&self) -> bool {
        self.hosts.values().flat_map(|host| host.routes.values()).any(|route| route.is_last_resort)
    }

    /// Gives each path to one job, and refuses the others.
    fn owners<'a>(
        &mut self,
        state: &State,
        rules: &Rules<'_>,
        namespace: &str,
        claims: claims::Claims<'a>,
    ) -> BTreeMap<String, BTreeMap<String, Claim<'a>>> {
        let mut hosts = BTreeMap::<_, BTreeMap<_, _>>::new();
        for ((host, path), rivals) in claims {
            let mut rivals = Vec::from_iter(rivals.into_values());
            if rules.allowed.namespace_of(&host) != Some(namespace) {
                let why = "the allow list does not give that host to its namespace";
                rivals.iter().for_each(|claim| self.refuse(&host, &path, claim.job, why));
                continue;
            }
            let owner = claims::owner(state, &host, &rivals);
            for later in &rivals[owner + 1..] {
                let place = if path.is_empty() { "host" } else { "path" };
                if !rivals[0].job.stop && !later.job.stop {
                    self.refuse(
                        &host,
                        &path,
                        later.job,
                        &format!("the older job {:?} has that {place}", rivals[0].job.id),
                    );
                }
            }
            hosts.entry(host).or_default().insert(path, rivals.swap_remove(owner));
        }
        hosts
    }

    fn add(
        &mut self,
        state: &State,
        rules: &Rules<'_>,
        room: &mut Room,
        namespace: &str,
        (host, paths): Won<'_>,
    ) {
        let mut routes = BTreeMap::new();
        for (path, claim) in paths {
            let (route, faults) = Route::of(state, rules, room, &claim);
            faults.iter().for_each(|why| self.refuse(&host, &path, claim.job, why));
            routes.insert(path, route);
        }
        self.hosts.insert(host, Host { namespace: namespace.to_owned(), routes });
    }

    fn refuse(&mut self, host: &str, path: &str, job: &Job, why: &str) {
        if job.stop {
            return;
        }
        let all = self.refusals.entry(job.namespace.to_string()).or_default();
        if all.len() >= REFUSALS_OF_NAMESPACE_MAX
            || all.iter().filter(|refusal| refusal.job_id == job.id).count() >= REFUSALS_OF_JOB_MAX
        {
            return;
        }
        let sentence =
            format!("The job {:?} in {} gets no route for {host}{path}: {why}.", job.id, job.namespace);
        let refusal = Refusal { host: host.to_owned(), job_id: job.id.clone(), sentence };
        if !all.contains(&refusal) {
            all.push(refusal);
        }
    }
}
