//! Lets allocations stop serving at any moment of a story, also just before an update, a drain or a new count.

use super::Author;
use crate::random::Random;

const VERBS: [&str; 10] =
    ["hang", "hang", "hang", "hang", "flap", "loop", "heal", "hold", "proceed", "proceed"];

impl Author {
    /// It draws from `random`, so that the story's other steps stay as they are.
    pub(super) fn add_illnesses(&mut self, mut random: Random) {
        let mut has_begun = false;
        for line in std::mem::take(&mut self.lines) {
            if has_begun && !line.starts_with("wait ") && random.percent(45) {
                let (verb, job) = (random.pick(&VERBS), random.pick(&["a", "a", "a", "b"]));
                self.lines.push(format!("{verb} {job} {}", random.between(0, 3)));
                self.lines.push(format!("wait {}", random.pick(&[0, 1, 2, 2, 4])));
            }
            has_begun |= line.starts_with("wait ");
            self.lines.push(line);
        }
    }
}
