//! Adds accidents and long waits between the steps of a story.

use super::Author;
use crate::random::Random;

impl Author {
    pub(super) fn add_accidents(&mut self) {
        for line in std::mem::take(&mut self.lines) {
            let is_wait = line.starts_with("wait ");
            self.lines.push(line);
            if is_wait && self.random.percent(40) {
                self.lines.push(accident(&mut self.random));
                self.lines.push(format!("wait {}", self.random.pick(&[0, 3, 3, 20, 20, 40, 70, 70, 100])));
            }
        }
        self.lines.push("wait 70".to_owned());
        // The ending deploys new versions, which would hide a condition that never clears by itself.
        if self.random.percent(20) {
            self.lines.push("mend-all\nwait 330".to_owned());
        }
    }
}

fn accident(random: &mut Random) -> String {
    let of_tasks = ["hang", "flap", "loop", "lose-secret", "oom", "mend-all", "leader"];
    let of_nodes = ["jam", "fill", "skew", "readdress", "driver-off", "unplug", "restart"];
    let of_machines = ["clone", "clone", "clone", "clone", "admit", "lose-state", "reclaim"];
    let verbs = *random.pick(&[of_tasks, of_nodes, of_machines]);
    let node = random.between(1, 2);
    match *random.pick(&verbs) {
        verb @ ("mend-all" | "leader") => verb.to_owned(),
        "skew" => format!("skew n{node} {}", random.pick(&[-7_200, -40, 40, 7_200])),
        "clone" => {
            let clone = format!("clone n{node}{}", random.pick(&["", "", " same-uuid", " silent-server"]));
            match random.percent(50) {
                true => format!("silence n{node}\n{clone}\nwait {}\nback n{node}", random.between(1, 15)),
                false => clone,
            }
        }
        verb if of_tasks.contains(&verb) => {
            format!("{verb} {} {}", random.pick(&["a", "a", "a", "b"]), random.between(0, 3))
        }
        verb => format!("{verb} n{node}"),
    }
}
