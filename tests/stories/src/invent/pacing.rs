//! Makes a story in which jobs wait, queue, surge, rebalance, restart in turns and scale, among the usual events.

use super::{Author, VERBS};
use crate::random::Random;

/// Repeated words are more likely.
const PACED_VERBS: [&str; 14] = [
    "force",
    "dispatch",
    "secret",
    "secret",
    "secret",
    "rebalance",
    "rebalance",
    "load",
    "load",
    "backup",
    "drain",
    "drain",
    "update",
    "leader",
];

/// The story of a seed.
pub fn invent_pacing(seed: u64) -> String {
    let mut author =
        Author { random: Random::new(seed), lines: Vec::new(), nodes: 0, jobs: Vec::new(), release: 0 };
    if author.random.percent(70) {
        author.lines.push(format!("delays {}", seed % 1_000));
    }
    for _ in 0..author.random.between(2, 3) {
        author.node();
    }
    for name in ["a", "b"].into_iter().take(*author.random.pick(&[1, 2])) {
        let policies = author.paced_policies(name);
        author.jobs.push((name, policies));
    }
    // A job may come before the one that it depends on.
    let mut first: Vec<_> = author.jobs.iter().map(|(name, words)| format!("job {name} {words}")).collect();
    if author.random.percent(50) {
        first.reverse();
    }
    author.lines.extend(first);
    author.lines.push(format!("wait {}", author.random.pick(&[1, 5, 8, 8])));
    let favourites = [*author.random.pick(&PACED_VERBS), *author.random.pick(&VERBS)];
    for _ in 0..author.random.between(3, 9) {
        let verbs = *author.random.pick(&[&favourites[..], &PACED_VERBS, &VERBS]);
        let verb = *author.random.pick(verbs);
        author.act_paced(verb);
        match *author.random.pick(&[0, 0, 1, 1, 2, 3, 4, 5, 7, 12]) {
            0 => {}
            seconds => author.lines.push(format!("wait {seconds}")),
        }
    }
    // A constraint keeps rolling templates off older agents.
    let story = author.story();
    if story.contains("rolling") { story.replace(" old-agent", "") } else { story }
}

impl Author {
    fn paced_policies(&mut self, name: &str) -> String {
        let mut words = self.policies();
        let (service, batch) = (words.contains("type=service"), words.contains("batch"));
        let queues = batch && !words.contains("periodic");
        let ends = self.jobs.first().is_some_and(|(_, first)| first.contains("batch"));
        let needs = if ends {
            ["needs=a:complete", "groups=2 second_needs=a:complete"]
        } else {
            ["needs=a", "groups=2 second_needs=a"]
        };
        for (applies, chance, choices) in [
            (service, 50, &["surge", "surge", "surge count=1"][..]),
            (service, 50, &["spread", "spread", "spread=1"]),
            (service, 25, &["autoscale"]),
            (!batch, 50, &["rolling"]),
            (queues, 50, &["max_running=1", "max_running=2"]),
            (name == "b", 70, &needs),
        ] {
            if applies && self.random.percent(chance) {
                words = format!("{words} {}", self.random.pick(choices));
            }
        }
        words
    }

    fn act_paced(&mut self, verb: &str) {
        let (job, policies) = self.random.pick(&self.jobs).clone();
        if policies.contains("max_running") && self.random.percent(60) {
            let count = self.random.between(1, 3);
            self.lines.extend((0..count).map(|_| format!("dispatch {job}")));
        }
        let line = match verb {
            "secret" => format!("secret {job} {}", self.random.pick(&[0, 0, 1])),
            "load" => format!("load {job} {}", self.random.between(0, 6)),
            "rebalance" if self.random.percent(60) => {
                self.node();
                verb.to_owned()
            }
            "rebalance" | "backup" => verb.to_owned(),
            _ => return self.act(verb),
        };
        self.lines.push(line);
    }
}
