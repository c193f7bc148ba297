//! Lets the jobs of a story wait, queue, surge, rebalance, restart in turns and scale.

use super::Author;

/// Repeated words are more likely.
pub(super) const VERBS: [&str; 14] = [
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

impl Author {
    pub(super) fn with_pacing(&mut self, name: &str, mut words: String) -> String {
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

    pub(super) fn paced_step(&mut self, verb: &str, job: &str) -> String {
        match verb {
            "secret" => format!("secret {job} {}", self.random.pick(&[0, 0, 1])),
            "load" => format!("load {job} {}", self.random.between(0, 6)),
            "rebalance" if self.random.percent(60) => {
                self.node();
                verb.to_owned()
            }
            _ => verb.to_owned(),
        }
    }
}
