//! Makes a failing story short: leaves out lines, words and waiting time while the same rule stays broken.

use crate::{Breach, tell};

/// A story that breaks the same rule, and from which no single line or word can be left out.
pub fn shrink(story: &str, breach: &Breach) -> String {
    let breaks =
        |lines: &[String]| tell(&lines.join("\n"), false).is_err_and(|found| found.rule == breach.rule);
    let mut lines: Vec<String> = story.lines().map(str::to_owned).collect();
    // The search goes on where the last cut was, because the cuts before it have just been tried.
    let mut first = 0;
    loop {
        let mut candidates = simpler(&lines);
        let mut order = (first..candidates.len()).chain(0..first.min(candidates.len()));
        let Some(found) = order.find(|at| breaks(&candidates[*at])) else { break };
        lines = candidates.swap_remove(found);
        first = found;
    }
    lines.join("\n")
}

/// Every story that is one cut simpler, the larger cuts first.
fn simpler(lines: &[String]) -> Vec<Vec<String>> {
    let steps = (0..lines.len()).rev().filter(|at| {
        !lines[*at].starts_with("regions ")
            && !["raise", "controller up"].contains(&&*lines[*at])
            && !lines[*at].starts_with("volume ")
    });
    let without_line = steps.map(|at| [&lines[..at], &lines[at + 1..]].concat());
    let mut candidates: Vec<Vec<String>> = without_line.collect();
    let described = |line: &&String| ["job ", "node ", "rollout "].iter().any(|verb| line.starts_with(verb));
    // A word goes from all lines at once, because a difference between two versions of a job is an update.
    for word in lines.iter().filter(described).flat_map(|line| line.split(' ').skip(2)).filter(|word| {
        !["type=", "volume=", "reads=", "csi", "checked", "ports"].iter().any(|kept| word.starts_with(kept))
    }) {
        let cut =
            |line: &String| line.split(' ').filter(|other| *other != word).collect::<Vec<_>>().join(" ");
        let without_word = lines.iter().map(cut).collect();
        if !candidates.contains(&without_word) {
            candidates.push(without_word);
        }
    }
    for (at, line) in lines.iter().enumerate() {
        if let Some(seconds) =
            line.strip_prefix("wait ").map(crate::job::number).filter(|seconds| *seconds > 1)
        {
            let mut shorter = lines.to_vec();
            shorter[at] = format!("wait {}", seconds - 1 - seconds / 8);
            candidates.push(shorter);
        }
    }
    candidates
}
