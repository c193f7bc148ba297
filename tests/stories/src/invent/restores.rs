//! Takes a story of another kind, gives it volumes, sticky disks and a quota, and restores a backup in it.

use super::{invent, invent_pacing};
use crate::random::Random;
use crate::storage::invent_volumes;

/// The story of a seed.
pub fn invent_restores(seed: u64) -> String {
    let mut random = Random::new(!seed);
    let story = random.pick(&[invent, invent_pacing, invent_pacing, invent_volumes])(seed);
    // Older agents and older levels know no inventory.
    let story = story.replace(" old-agent", "").replace("level 4\n", "");
    // The servers can do nothing for a volume that a backup lacks, so none is saved while the volume is deleted.
    let story = story.replace("delete v\n", "delete v;");
    let mut lines: Vec<String> = story.lines().map(|line| line.replace(';', "\n")).collect();
    if lines[0] != "volumes" {
        add_data(&mut random, &mut lines);
    }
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
        lines.insert(one.max(other), format!("wait 1\nrestore{how}\nwait {seconds}"));
        lines.splice(one.min(other)..one.min(other), saves.then(|| "save".to_owned()));
        at = (one.max(other) + 2).min(lines.len()) as u64;
    }
    lines.join("\n")
}

/// Gives all versions of the first job a sticky disk or a shared volume, or leaves it without data.
fn add_data(random: &mut Random, lines: &mut Vec<String>) {
    let data = *random.pick(&["", "", " sticky", " volume=v:multi-node-multi-writer"]);
    let has_system_job = lines.iter().any(|line| line.contains("type=sys"));
    // A system job would wait for room on the controller's machine.
    if data.contains("volume") && has_system_job {
        return;
    }
    lines.iter_mut().filter(|line| line.starts_with("job a ")).for_each(|line| *line += data);
    if data.contains("volume") {
        lines.iter_mut().filter(|line| line.starts_with("node ")).for_each(|line| *line += " csi");
        lines.insert(0, "controller up\nvolume v multi-node-multi-writer".to_owned());
    }
}
