//! Makes a story from a seed: some nodes, jobs with random policies, and things that happen to them.

mod accidents;
mod pacing;
mod regions;
mod restores;

pub use accidents::invent_accidents;
pub use pacing::invent_pacing;
pub use regions::invent_regions;
pub use restores::invent_restores;

use crate::random::Random;

/// Repeated words are more likely.
const KINDS: [&str; 12] = [
    "service", "service", "service", "service", "service", "service", "service", "system", "system", "batch",
    "batch", "sysbatch",
];
const RUNS: [&str; 10] =
    ["good", "good", "good", "good", "crash", "crash", "late", "flaky", "deaf", "deaf-on-n2"];
const VERBS: [&str; 33] = [
    "update",
    "update",
    "update",
    "update",
    "tweak",
    "promote",
    "promote",
    "pause",
    "resume",
    "fail",
    "revert",
    "scale",
    "stop-alloc",
    "stop-alloc",
    "crash",
    "crash",
    "drain",
    "drain",
    "undrain",
    "silence",
    "silence",
    "back",
    "die",
    "node",
    "eligibility",
    "hog",
    "crowd",
    "interrupt",
    "shrink",
    "gc",
    "eval",
    "leader",
    "rare",
];

/// The story of a seed.
pub fn invent(seed: u64) -> String {
    let mut author =
        Author { random: Random::new(seed), lines: Vec::new(), nodes: 0, jobs: Vec::new(), release: 0 };
    if author.random.percent(70) {
        author.lines.push(format!("delays {}", seed % 1_000));
    }
    for _ in 0..author.random.between(2, 4) {
        author.node();
    }
    for name in ["a", "b"].into_iter().take(*author.random.pick(&[1, 1, 1, 2])) {
        let policies = author.policies();
        author.lines.push(format!("job {name} {policies}"));
        author.jobs.push((name, policies));
    }
    author.lines.push(format!("wait {}", author.random.pick(&[1, 5, 5, 5, 5])));
    // Faults show when the same thing happens twice or two things meet, so each story has favourites.
    let favourites = ["update", *author.random.pick(&VERBS), *author.random.pick(&VERBS)];
    for _ in 0..author.random.between(3, 10) {
        let verb = *if author.random.percent(45) {
            author.random.pick(&favourites)
        } else {
            author.random.pick(&VERBS)
        };
        author.act(verb);
        match *author.random.pick(&[0, 0, 1, 1, 2, 3, 4, 5, 7, 12, 20]) {
            0 => {}
            seconds => author.lines.push(format!("wait {seconds}")),
        }
    }
    author.story()
}

struct Author {
    random: Random,
    lines: Vec<String>,
    nodes: u64,
    /// Each job's name and the words that all its versions share.
    jobs: Vec<(&'static str, String)>,
    release: u64,
}

impl Author {
    /// One story in eight begins before the last upgrade.
    fn story(mut self) -> String {
        if self.random.percent(12) {
            let at = self.random.between(0, self.lines.len() as u64) as usize;
            self.lines.insert(at, "raise".to_owned());
            self.lines.insert(0, "level 4".to_owned());
        }
        self.lines.join("\n")
    }

    fn node(&mut self) {
        self.nodes += 1;
        let rack = self.random.between(1, 3);
        let small = if self.random.percent(20) { " cpu=200" } else { "" };
        let old = if self.random.percent(10) { " old-agent" } else { "" };
        self.lines.push(format!("node n{} rack={rack}{small}{old}", self.nodes));
    }

    fn policies(&mut self) -> String {
        let kind = *self.random.pick(&KINDS);
        let mut words = vec![format!("type={kind}")];
        let mut maybe = |chance, choices: &[&str]| {
            if self.random.percent(chance) {
                words.push((*self.random.pick(choices)).to_owned());
            }
        };
        if ["service", "batch"].contains(&kind) {
            maybe(85, &["count=2", "count=2", "count=3", "count=3", "count=4"]);
            maybe(50, &["reschedule=never", "reschedule=once"]);
            maybe(35, &["distinct_hosts", "distinct_racks", "likes=n1", "likes=n2", "hardly_likes=n2"]);
        }
        if kind == "service" {
            maybe(40, &["canary=1", "canary=2", "canary=1 auto_promote", "canary=2 auto_promote"]);
            maybe(25, &["migrate=2"]);
        }
        if kind == "system" {
            maybe(25, &["canary=30", "canary=60 auto_promote"]);
        }
        if ["service", "system"].contains(&kind) {
            maybe(40, &["max_parallel=2", "max_parallel=2", "max_parallel=3", "max_parallel=0"]);
            maybe(25, &["auto_revert"]);
            maybe(40, &["deadline=30", "deadline=30", "deadline=0"]);
        } else {
            maybe(15, &["periodic", "periodic parameterized"]);
        }
        maybe(10, &["groups=2"]);
        maybe(25, &["restarts=1"]);
        maybe(30, &["shutdown=3"]);
        let lost_after =
            ["lost_after=6", "lost_after=20", "lost_after=900", "lost_after=900", "stop_after=6"];
        maybe(40, &lost_after);
        maybe(8, &["replace=false"]);
        maybe(40, &["reconcile=keep_original", "reconcile=keep_replacement", "reconcile=longest_running"]);
        words.join(" ")
    }

    fn act(&mut self, verb: &str) {
        let (job, policies) = self.random.pick(&self.jobs).clone();
        let (node, number) = (self.random.between(1, self.nodes), self.random.between(0, 5));
        let line = match verb {
            "update" | "tweak" => self.update(job, &policies, verb == "update"),
            "node" => return self.node(),
            "scale" | "stop-alloc" | "interrupt" | "crash" => format!("{verb} {job} {number}"),
            "drain" => format!("drain n{node} {}", self.random.pick(&[-1, 10, 60, 60, 0])),
            "undrain" | "silence" | "back" | "die" => format!("{verb} n{node}"),
            "eligibility" => {
                format!("{} n{node}", self.random.pick(&["ineligible", "ineligible", "eligible"]))
            }
            "hog" => format!("job hog count={} priority=90 cpu=900", self.random.between(1, 2)),
            "crowd" => {
                let mut work = |name| {
                    format!("job w{name} type=batch cpu=700 priority={}", self.random.pick(&[45, 52, 58]))
                };
                Vec::from_iter((0..number + 2).map(&mut work)).join("\n")
            }
            "shrink" if !policies.contains("type=sys") => {
                let is_release = self.random.percent(50);
                format!("{} count={}", self.update(job, &policies, is_release), self.random.between(1, 2))
            }
            "shrink" => format!("scale {job} 0"),
            "gc" => format!("{}\neval {job}", self.random.pick(&["gc", "gc allocs"])),
            "leader" => verb.to_owned(),
            "rare" if self.random.percent(25) => format!("purge-node n{node}"),
            "rare" => format!("{} {job}", self.random.pick(&["stop", "purge", "reschedule"])),
            _ => format!("{verb} {job}"),
        };
        self.lines.push(line);
        if verb == "silence" && self.random.percent(50) {
            self.lines.push(format!("wait {}", self.random.pick(&[4, 10, 14])));
            let meanwhile = *self.random.pick(&["back", "update", "stop-alloc", "crash", "drain", "tweak"]);
            self.act(meanwhile);
            self.lines.push(format!("wait {}\nback n{node}", self.random.between(0, 6)));
        }
    }

    /// A new version. One that is not `destructive` leaves the tasks as they were in the first version.
    fn update(&mut self, job: &str, policies: &str, destructive: bool) -> String {
        let mut line = format!("job {job} {policies}");
        if destructive {
            self.release += 1;
            line += &format!(" release={} run={}", self.release, self.random.pick(&RUNS));
        }
        let counted = !policies.contains("type=sys");
        match self.random.between(0, if destructive { 12 } else { 3 }) {
            0 => line += &format!(" avoid=n{}", self.random.between(1, self.nodes)),
            1 if counted => line += &format!(" count={}", self.random.between(1, 4)),
            2 if counted => line += " distinct_racks",
            3 => line += " priority=51",
            _ => {}
        }
        line
    }
}
