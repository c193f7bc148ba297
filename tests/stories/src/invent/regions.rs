//! Makes a story of several regions from a seed: rollouts of one job, and what happens in and between the regions.

use super::{Author, RUNS, VERBS};
use crate::random::Random;

const STRATEGIES: [&str; 5] = ["at_once=1", "at_once=1", "at_once=1", "at_once=2", "at_once=0"];
const ON_FAILURE: [&str; 3] = ["", " on_failure=fail_all", " on_failure=fail_local"];

/// The story of a seed.
pub fn invent_regions(seed: u64) -> String {
    let mut author =
        Author { random: Random::new(seed), lines: Vec::new(), nodes: 0, jobs: Vec::new(), release: 0 };
    let regions = author.random.between(2, 3);
    if author.random.percent(70) {
        author.lines.push(format!("delays {}", seed % 1_000));
    }
    (0..author.random.between(2, 3)).for_each(|_| author.node());
    let mut story = vec![format!("regions {regions}")];
    story.extend(author.lines.drain(..).map(|line| format!("all {line}")));
    let mut choices = std::iter::repeat_with(|| author.policies());
    let policies = choices.find(|words| !words.contains("batch")).unwrap_or_default();
    let policies =
        format!("{}{} {policies}", author.random.pick(&STRATEGIES), author.random.pick(&ON_FAILURE));
    author.jobs.push(("a", policies.clone()));
    story.push(format!("rollout {policies}\nwait {}", author.random.pick(&[2, 10, 30, 30])));
    for _ in 0..author.random.between(3, 9) {
        let region = author.random.between(0, regions - 1);
        match author.random.between(0, 9) {
            0..=2 => story.push(author.rollout(&policies, region)),
            3 => story.push((*author.random.pick(&[&format!("cut r{region}"), &"heal".to_owned()])).clone()),
            4 => story
                .push(format!("r{region} {} a", author.random.pick(&["unblock", "fail", "stop", "promote"]))),
            5 if author.random.percent(50) => {
                let then = author.random.pick(&["gc", "revert a"]);
                story.push(format!(
                    "r{region} stop a\nwait {}\nr{region} {then}",
                    author.random.between(0, 4)
                ));
            }
            _ => {
                let verb = *author.random.pick(&VERBS);
                author.act(verb);
                let lines: Vec<_> = author.lines.drain(..).collect();
                story.extend(lines.iter().flat_map(|line| line.lines()).map(|line| in_region(line, region)));
            }
        }
        story.push(format!("wait {}", author.random.pick(&[0, 0, 1, 2, 3, 5, 8, 12, 20])));
    }
    story.join("\n")
}

/// A step of one cluster as a step of the federation.
fn in_region(line: &str, region: u64) -> String {
    match line.strip_prefix("job a ") {
        Some(words) => format!("rollout {words}"),
        None if line.starts_with("wait ") => line.to_owned(),
        // A later step may name the node in any region.
        None if line.starts_with("node ") => format!("all {line}"),
        None => format!("r{region} {line}"),
    }
}

impl Author {
    /// A new version, which may go wrong in `region` alone, and may not reach all regions.
    fn rollout(&mut self, policies: &str, region: u64) -> String {
        self.release += 1;
        let mut line =
            format!("rollout {policies} release={} r{region}:run={}", self.release, self.random.pick(&RUNS));
        if self.random.percent(25) && !policies.contains("type=sys") {
            line += &format!(" count={}", self.random.between(1, 4));
        }
        if self.random.percent(10) {
            line += *self.random.pick(&[" in=1", " groups=1", " groups=2"]);
        }
        line
    }
}
