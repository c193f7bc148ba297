//! Makes a story about volumes from a seed.

use crate::random::Random;

/// Repeated words are more likely.
const MODES: [&str; 6] = [
    "single-node-writer",
    "single-node-writer",
    "single-node-writer",
    "multi-node-single-writer",
    "multi-node-multi-writer",
    "single-node-multi-writer",
];
const CALLS: [&str; 6] = ["attach", "detach", "mount", "unmount", "answer", "refuse"];
const VERBS: [&str; 20] = [
    "update",
    "update",
    "stop-alloc",
    "crash",
    "drain",
    "undrain",
    "silence",
    "silence",
    "silence",
    "back",
    "die",
    "leader",
    "leader",
    "break",
    "break",
    "mend",
    "controller",
    "stop",
    "delete",
    "rare",
];

/// The story of a seed in which two jobs want one volume.
pub fn invent_volumes(seed: u64) -> String {
    let mut random = Random::new(seed);
    let mode = *random.pick(&MODES);
    let mut lines =
        vec!["volumes".to_owned(), format!("delays {}", seed % 1_000), "controller up".to_owned()];
    let nodes = random.between(2, 3);
    lines.extend((1..=nodes).map(|number| format!("node n{number} csi")));
    lines.push(format!("volume v {mode}"));
    let jobs = ["a", "b"].map(|name| job(&mut random, name, mode));
    lines.extend(jobs.iter().take(*random.pick(&[1, 2, 2])).cloned().chain(["wait 4".to_owned()]));
    for release in 0..random.between(3, 12) {
        let (at, node, verb) = (*random.pick(&[0, 0, 1]), random.between(1, nodes), *random.pick(&VERBS));
        let name = ["a", "b"][at];
        lines.push(match verb {
            "update" => format!("{} release={release}", jobs[at]),
            "stop-alloc" | "crash" | "stop" => format!("{verb} {name}"),
            "drain" => format!("drain n{node} {}", random.pick(&[-1, 10, 60])),
            "silence" if random.percent(50) => {
                format!("silence n{node}\nwait {}\nback n{node}", random.between(3, 9))
            }
            "undrain" | "silence" | "back" | "die" => format!("{verb} n{node}"),
            "break" | "mend" => format!("{verb} {}", random.pick(&CALLS)),
            "controller" => format!("controller {}", random.pick(&["down", "up"])),
            "delete" => format!("stop a\nstop b\nwait {}\ndelete v\nvolume v {mode}", random.between(0, 3)),
            "rare" => (*random.pick(&["purge a", "gc", "purge-node n1"])).to_owned(),
            _ => verb.to_owned(),
        });
        lines.push(format!("wait {}", random.pick(&[0, 0, 1, 1, 2, 4, 7, 12])));
    }
    lines.join("\n")
}

fn job(random: &mut Random, name: &str, mode: &str) -> String {
    let reads = mode.starts_with("multi-node") && name == "b" && random.percent(60);
    let count = if reads || mode.ends_with("multi-writer") { random.between(1, 3) } else { 1 };
    let mut line = format!("job {name} count={count} {}=v:{mode}", if reads { "reads" } else { "volume" });
    for (chance, choices) in [
        (30, ["shutdown=3", "shutdown=8"]),
        (25, ["lost_after=6", "lost_after=20"]),
        (15, ["type=batch", "canary=1 auto_promote"]),
    ] {
        if random.percent(chance) {
            line += &format!(" {}", random.pick(&choices));
        }
    }
    line
}
