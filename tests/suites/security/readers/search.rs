//! Sends the requests as each caller, and compares the markers that come back with the manual.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use serde_json::{Value, json};

use super::callers::{self, Caller};
use super::manual::{self, Allowance};
use super::objects::with;
use super::requests::{self, Request};
use super::world::World;

/// A seed picks one of this many requests whose route names the caller's right, or whose caller is the other team.
const LIKELY_ONE_IN: u64 = 6;
/// The same for all other requests, most of which are refused at once.
const OTHERS_ONE_IN: u64 = 150;

struct Search<'a> {
    world: &'a World,
    /// Without one, all requests are sent.
    seed: Option<u64>,
    allowances: Vec<Allowance>,
    used_allowances: BTreeSet<usize>,
    seen: BTreeSet<&'a str>,
    sent: usize,
    /// By route and fields.
    leaks: BTreeMap<(String, Vec<&'a str>), Leak>,
}

/// The rights that were enough, and one request.
type Leak = (BTreeSet<String>, String);

pub(super) async fn run(world: &World, seed: Option<u64>) {
    let (callers, requests) = (callers::all(world).await, requests::all(world).await);
    let (used_allowances, seen, leaks) = Default::default();
    let mut search =
        Search { world, seed, allowances: manual::allowances(), used_allowances, seen, sent: 0, leaks };
    let of = |method: &str| Vec::from_iter(requests.iter().filter(|request| request.method == method));
    let (of_cluster, of_teams): (Vec<_>, Vec<_>) = callers.iter().partition(|caller| caller.home.is_empty());
    // Whatever the seed, this shows that the markers are stored.
    for (path, _) in &world.objects {
        let line = format!("GET {}?namespace={}", path.trim_end_matches("/create"), world.team);
        search.seen.extend(world.markers.found_in(&world.ask(&world.root, &line, &Value::Null).await.1));
    }
    assert!(
        search.seen.len() >= 150 && !search.seen.iter().any(|field| manual::is_secret(field)),
        "{:?}",
        search.seen
    );
    search.send(&Vec::from_iter(&callers), &of("GET")).await;
    // The writes are refused by the namespace, then by policies, and then pass with warnings.
    let strict = with(&world.namespace, json!({ "Capabilities": { "EnabledTaskDrivers": ["none"] } }));
    for (namespace, level) in
        [(&strict, "advisory"), (&world.namespace, "hard-mandatory"), (&world.namespace, "advisory")]
    {
        world.put("/v1/namespace", namespace).await;
        world.set_policies(level).await;
        search.send(&of_teams, &of("PUT")).await;
    }
    search.send(&of_teams, &of("DELETE")).await;
    // The other rights can pause the scheduler or remove a node, so they write last.
    search.send(&of_cluster, &[of("PUT"), of("DELETE")].concat()).await;
    let operator = callers.iter().find(|caller| caller.right == "agent:read").unwrap();
    let logs = world.cluster.log(0) + &world.cluster.log(1);
    // These lines repeat the paths that this test has asked for.
    let logs: String = logs.lines().filter(|line| !line.contains("permission denied")).collect();
    search.compare(operator, "/v1/agent/monitor", "the logs", &logs);
    search.report();
}

impl Search<'_> {
    async fn send(&mut self, callers: &[&Caller], requests: &[&Request<'_>]) {
        let namespaces = [self.world.team.as_str(), "*", "blue"];
        for variants in requests.chunk_by(|one, two| (one.route, &one.method) == (two.route, &two.method)) {
            for caller in callers {
                for namespace in &namespaces[..2 + usize::from(caller.home == "blue")] {
                    let mut statuses = Vec::new();
                    for (number, request) in variants.iter().enumerate() {
                        // A caller whom the route's own rule refuses never reaches its handler.
                        let is_shut_out = statuses == [403; 2]
                            && request.rights.starts_with("Needs")
                            && !is_likely(caller, request);
                        if !is_shut_out && self.picks(caller, request, (request.route, number, namespace)) {
                            statuses.push(self.try_one(caller, request, namespace).await);
                        }
                    }
                }
            }
        }
    }

    fn picks(&self, caller: &Caller, request: &Request<'_>, variant: impl Hash) -> bool {
        let mut hasher = DefaultHasher::new();
        (self.seed, self.sent, &caller.right, variant).hash(&mut hasher);
        self.seed.is_none()
            || hasher.finish().is_multiple_of(if is_likely(caller, request) {
                LIKELY_ONE_IN
            } else {
                OTHERS_ONE_IN
            })
    }

    async fn try_one(&mut self, caller: &Caller, request: &Request<'_>, namespace: &str) -> u16 {
        let (world, line) = (self.world, format!("{} {}namespace={namespace}", request.method, request.path));
        let (status, answer) = world.ask(&caller.token, &line, &request.body).await;
        self.sent += 1;
        let asked = format!("{line} {}", request.body);
        self.compare(caller, request.route, &asked, &answer);
        if status / 100 != 2 || request.method == "GET" || caller.home != world.team {
            return status;
        }
        // The next caller must find the markers again. If this is refused, so was any change.
        for (path, body) in &world.objects {
            let id = path.trim_end_matches("/create").rsplit('/').next().unwrap();
            if ["web", "batch", "cron", "data"].contains(&id)
                && asked.contains(id)
                && body["Job"]["Priority"].is_null()
            {
                world.ask(&world.root, &format!("PUT {path}?namespace={}", world.team), body).await;
            }
        }
        status
    }

    /// An answer may repeat the markers of its request.
    fn compare(&mut self, caller: &Caller, route: &str, asked: &str, answer: &str) {
        let (markers, is_of_team) = (&self.world.markers, caller.home == self.world.team);
        let mut leaked = Vec::new();
        for &field in markers.found_in(answer).difference(&markers.found_in(asked)) {
            self.seen.insert(field);
            match self.allowances.iter().position(|row| row.covers(caller, is_of_team, route, field)) {
                Some(row) => self.used_allowances.extend([row]),
                None => leaked.push(field),
            }
        }
        if !leaked.is_empty() {
            let (rights, example) = self.leaks.entry((route.to_owned(), leaked)).or_default();
            rights.insert(caller.right.clone());
            asked.clone_into(example);
        }
    }

    fn report(&self) {
        let unseen = Vec::from_iter(
            self.world.markers.fields.iter().filter(|field| !self.seen.contains(field.as_str())),
        );
        println!(
            "{} requests showed {} fields. These took no marker or are never shown: {unseen:?}",
            self.sent,
            self.seen.len()
        );
        let leaks = self.leaks.iter().map(|((route, fields), (rights, example))| {
            format!("{route} shows {:.400}\n  to {rights:?}\n  as in {example:.200}\n", fields.join(" "))
        });
        assert!(self.leaks.is_empty(), "seed {:?}:\n{}", self.seed, leaks.collect::<String>());
        let rows = self.allowances.iter().enumerate();
        let unused = Vec::from_iter(rows.filter(|(row, _)| !self.used_allowances.contains(row)));
        assert!(
            self.seed.is_some() || unused.is_empty(),
            "the manual allows what no route shows: {unused:#?}"
        );
    }
}

fn is_likely(caller: &Caller, request: &Request<'_>) -> bool {
    caller.home == "blue" || caller.right.split(':').all(|word| request.rights.contains(word))
}
