//! Adds accidents and long waits to a story of another kind.

use super::{invent, invent_pacing};
use crate::random::Random;

/// The story of a seed, for NothingFailsInSilence, NoDoubles, OneWriter and ProtectedStays.
pub fn invent_accidents(seed: u64) -> String {
    let mut random = Random::new(!seed);
    let has_volumes = random.percent(15);
    let protects = random.percent(25);
    let story = if has_volumes {
        crate::invent_volumes(seed)
    } else if random.percent(60) {
        invent(seed)
    } else {
        invent_pacing(seed)
    };
    let mut lines = vec!["accidents".to_owned()];
    for line in story.lines() {
        match line.split(' ').next() {
            Some("level" | "raise") => {}
            Some("volumes") => lines.insert(0, line.to_owned()),
            Some("job") if protects && line.starts_with("job a ") && !line.contains("sys") => {
                lines.push(format!("{line} checked protected"))
            }
            Some("node") => lines.push(format!("{} ports", line.replace(" old-agent", ""))),
            Some("job") => lines.push(format!("{line} checked")),
            Some("wait") if random.percent(40) => {
                lines.extend([line.to_owned(), accident(&mut random)]);
                lines.push(format!("wait {}", random.pick(&[0, 3, 20, 40, 70, 70, 100, 310])));
            }
            _ => lines.push(line.to_owned()),
        }
    }
    lines.push("wait 70".to_owned());
    lines.join("\n")
}

fn accident(random: &mut Random) -> String {
    let verbs =
        ["hang", "flap", "loop", "lose-secret", "jam", "fill", "skew", "readdress", "mend-all", "leader"];
    if random.percent(30) {
        let verb = *random.pick(&["clone", "restart", "driver-off", "lose-state", "reclaim"]);
        return format!("{verb} n{}", random.between(1, 2));
    }
    match *random.pick(&verbs) {
        verb @ ("mend-all" | "leader") => verb.to_owned(),
        verb @ ("jam" | "fill" | "readdress") => format!("{verb} n{}", random.between(1, 2)),
        "skew" => format!("skew n{} {}", random.between(1, 2), random.pick(&[-7_200, -40, 40, 7_200])),
        verb => format!("{verb} {} {}", random.pick(&["a", "a", "a", "b"]), random.between(0, 3)),
    }
}
