//! Saves and restores backups between the steps of a story, and sometimes gives it a quota.

use super::{Author, Random};

impl Author {
    pub(super) fn add_restores(&mut self) {
        let Author { random, lines, nodes, .. } = self;
        let first_job = lines.iter().position(|line| line.starts_with("job ")).unwrap_or(0) as u64;
        if random.percent(25) {
            let at = random.between(first_job, lines.len() as u64);
            lines.insert(at as usize, format!("quota {}", random.pick(&[300, 500, 800])));
        }
        let mut at = first_job;
        for (round, saves) in [true, random.percent(50)].into_iter().enumerate() {
            if round > 0 && random.percent(80) {
                break;
            }
            let [one, other] = [(); 2].map(|()| random.between(at, lines.len() as u64) as usize);
            let (how, seconds) = (random.pick(&["", " new"]), random.pick(&[0, 1, 4, 9, 12, 12, 25]));
            let mut restore = format!("wait 1\nrestore{how}\nwait {seconds}");
            if random.percent(20) {
                let late = random.between(1, *nodes);
                restore = format!("silence n{late}\n{restore}\nwait 8\nback n{late}");
            }
            lines.insert(one.max(other), restore);
            lines.splice(one.min(other)..one.min(other), saves.then(|| "save".to_owned()));
            at = (one.max(other) + 2).min(lines.len()) as u64;
        }
    }

    /// A job gets its volume on a node that the backup lacks, and runs again before that node has called the new servers.
    pub(super) fn add_node_unknown_to_restore(&mut self, mut random: Random) {
        if !random.percent(10) {
            return;
        }
        let others = String::from_iter((1..=self.nodes).map(|node| format!("ineligible n{node}\n")));
        self.node();
        let (late, joins, seconds) =
            (self.nodes, self.lines.pop().unwrap_or_default(), random.pick(&[1, 12, 40]));
        self.lines.push(format!(
            "save\n{others}{joins}\njob late brings\nwait 5\nsilence n{late}\nrestore new\nwait {seconds}\n\
             job late brings\nwait 15\nback n{late}\nwait 5"
        ));
    }
}
