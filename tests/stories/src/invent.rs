//! Makes a story from a seed: some nodes, jobs with random policies, and things that happen to them.

mod accidents;
mod features;
mod illnesses;
mod pacing;
mod regions;
mod restores;
mod volumes;

pub use features::Feature;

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

/// The story of a seed. It has the `forced` features beside those that the seed draws.
pub fn invent(seed: u64, forced: &[Feature]) -> String {
    let mut random = Random::new(seed);
    let features = features::draw(seed, &mut random, forced);
    let access_mode = *random.pick(&volumes::ACCESS_MODES);
    let mut author =
        Author { random, features, access_mode, lines: Vec::new(), nodes: 0, jobs: Vec::new(), release: 0 };
    if author.random.percent(70) {
        author.lines.push(format!("delays {}", seed % 1_000));
    }
    if author.has(Feature::Regions) {
        return author.story_of_regions();
    }
    author.set_up();
    author.add_events();
    if author.has(Feature::Illnesses) {
        author.add_illnesses(Random::new(seed.rotate_left(17)));
    }
    if author.has(Feature::Accidents) {
        author.add_accidents();
    }
    if author.has(Feature::Restores) {
        author.add_restores();
        if author.has(Feature::OwnVolumes) {
            author.add_node_unknown_to_restore(Random::new(seed.rotate_left(23)));
        }
    }
    if author.has(Feature::Upgrade) {
        author.add_upgrade();
    }
    author.lines.join("\n")
}

struct Author {
    random: Random,
    features: Vec<Feature>,
    /// That of the CSI volume, if the story has one.
    access_mode: &'static str,
    /// Nothing is inserted between the steps of one entry.
    lines: Vec<String>,
    nodes: u64,
    /// Each job's name and the words that all its versions share.
    jobs: Vec<(&'static str, String)>,
    release: u64,
}

impl Author {
    fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    fn set_up(&mut self) {
        if self.has(Feature::Volumes) {
            self.lines.push(format!("controller up\nvolume v {}", self.access_mode));
        }
        for _ in 0..self.random.between(2, 4) {
            self.node();
        }
        let jobs = if self.has(Feature::OwnVolumes) { 2 } else { *self.random.pick(&[1, 1, 1, 2, 2]) };
        for name in ["a", "b"].into_iter().take(jobs) {
            let mut policies = self.policies();
            if self.has(Feature::Pacing) {
                policies = self.with_pacing(name, policies);
            }
            policies = self.with_data(name, policies);
            self.jobs.push((name, policies));
        }
        // A job may come before the one that it depends on.
        let mut first: Vec<_> = self.jobs.iter().map(|(name, words)| format!("job {name} {words}")).collect();
        if self.random.percent(50) {
            first.reverse();
        }
        self.lines.extend(first);
        self.lines.push(format!("wait {}", self.random.pick(&[1, 5, 5, 8, 8])));
    }

    fn add_events(&mut self) {
        let mut vocabularies = vec![&VERBS[..]];
        for (feature, verbs) in [
            (Feature::Pacing, &pacing::VERBS[..]),
            (Feature::Volumes, &volumes::CSI_VERBS),
            (Feature::HostVolumes, &volumes::HOST_VERBS),
            (Feature::OwnVolumes, &volumes::OWN_VERBS),
            (Feature::Newcomers, &volumes::NEWCOMER_VERBS),
        ] {
            vocabularies.extend(self.has(feature).then_some(verbs));
        }
        let any_verb = |random: &mut Random| {
            let verbs = *random.pick(&vocabularies);
            *random.pick(verbs)
        };
        // Faults show when the same thing happens twice or two things meet, so each story has favourites.
        let favourites = ["update", *self.random.pick(&VERBS), any_verb(&mut self.random)];
        for _ in 0..self.random.between(3, 10) {
            let verb = if self.random.percent(40) {
                *self.random.pick(&favourites)
            } else {
                any_verb(&mut self.random)
            };
            self.act(verb);
            match *self.random.pick(&[0, 0, 1, 1, 2, 3, 4, 5, 7, 12, 20]) {
                0 => {}
                seconds => self.lines.push(format!("wait {seconds}")),
            }
        }
    }

    /// Begins at the previous release's level.
    fn add_upgrade(&mut self) {
        let at = self.random.between(0, self.lines.len() as u64) as usize;
        self.lines.insert(at, "raise".to_owned());
        self.lines.insert(0, "previous".to_owned());
    }

    fn node(&mut self) {
        self.nodes += 1;
        let mut line = format!("node n{} rack={} ports", self.nodes, self.random.between(1, 3));
        for (applies, chance, choices) in [
            (true, 20, &[" cpu=200"][..]),
            (self.has(Feature::Volumes), 100, &[" csi"]),
            (self.has(Feature::HostVolumes), 85, &[" disk", " disk=dynamic"]),
        ] {
            if applies && self.random.percent(chance) {
                line += *self.random.pick(choices);
            }
        }
        self.lines.push(line);
    }

    fn policies(&mut self) -> String {
        let kind = *self.random.pick(&KINDS);
        let mut words = vec![format!("type={kind} checked")];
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
        if policies.contains("max_running") && self.random.percent(60) {
            let count = self.random.between(1, 3);
            self.lines.extend((0..count).map(|_| format!("dispatch {job}")));
        }
        let line = match verb {
            "secret" | "load" | "rebalance" | "backup" => self.paced_step(verb, job),
            "break" | "mend" | "controller" | "delete" => self.storage_step(verb),
            "update" | "tweak" => self.update(job, &policies, verb == "update"),
            "node" => return self.node(),
            "scale" | "stop-alloc" | "interrupt" | "crash" => format!("{verb} {job} {number}"),
            "drain" => format!("drain n{node} {}", self.random.pick(&[-1, 10, 60, 60, 0])),
            "undrain" | "silence" | "back" | "die" | "copy" => format!("{verb} n{node}"),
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
            "stop-and-start" => format!("stop {job}\nwait {}\nstart {job}", number * 3),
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
            3 => line += " priority=51 check=/other",
            _ => {}
        }
        line
    }
}
