//! Asks the recorded DNS questions with `dig`.

use std::process::Command;

use require::require;
use serde_json::Value;

use super::recorded::{network, service, steps};
use super::{run_job, script_check};
use crate::setups::agent::{Agent, eventually};

fn dig(port: u16, question: &str) -> Option<String> {
    let line = format!("@127.0.0.1 -p {port} +ignore {question}");
    Some(String::from_utf8(Command::new("dig").args(line.split_whitespace()).output().ok()?.stdout).unwrap())
}

/// The sorted records of a section, with the time masked.
fn section(output: &str, name: &str) -> Vec<String> {
    let heading = format!(";; {} SECTION:\n", name.to_uppercase());
    let lines = output.split(&heading).nth(1).unwrap_or_default().lines().take_while(|line| !line.is_empty());
    let mask = |word| {
        if str::parse::<u32>(word).is_ok_and(|number| number > 1 << 30) { "<unix time>" } else { word }
    };
    let mut records: Vec<_> =
        lines.map(|line| line.split_whitespace().map(mask).collect::<Vec<_>>().join(" ")).collect();
    records.sort();
    records
}

fn fill(agent: &Agent) {
    let many = (1..=40).map(|at| service("many", &format!("127.0.1.{at}"), 29000 + at, ""));
    let group = [
        network((29001..=29040).chain([5432])),
        service("sick", "127.0.0.9", 5432, &script_check("exit 2")),
        service("warn", "127.0.0.9", 5432, &script_check("exit 1")),
        service(
            "weighted",
            "127.0.0.9",
            5432,
            &format!("weights {{ warning = 3 }}\n{}", script_check("exit 1")),
        ),
        service("named", "db.example.org", 5432, ""),
        service("six", "fd00::7", 5432, ""),
        many.collect(),
    ];
    run_job(agent, "more", &group.concat(), "");
}

pub(super) fn compare(agent: &Agent, port: u16) {
    if !require("dig", dig(port, "consul SOA").is_some()) {
        return;
    }
    fill(agent);
    for name in ["warn.service.drover", "weighted.service.default.ns.drover"] {
        eventually(name, || dig(port, name).filter(|output| output.contains("NOERROR")));
    }
    assert!(dig(port, "warn.service.other.ns.drover").unwrap().contains("NXDOMAIN"));
    for step in steps("dns") {
        let text = |field: &str| step[field].as_str().unwrap_or_default();
        let output = dig(port, &format!("{} {}", text("options"), text("question"))).unwrap();
        assert!(output.contains(&format!("status: {},", text("status"))), "{output}");
        if text("question").starts_with("many") {
            // Unlike Consul, Drover sends all that fit and says when that is not all.
            let count = section(&output, "answer").len();
            let least = if step["answer"][0] == "<40 records>" { 40 } else { 3 };
            assert!(count >= least && output.contains(" tc ") == (count < 40), "{output}");
            continue;
        }
        assert!(output.contains(&format!("flags: {};", text("flags"))), "{output}");
        for name in ["answer", "authority", "additional"] {
            // DNS takes no token, so it does not carry the metadata of nodes.
            let recorded = step[name]
                .as_array()
                .unwrap()
                .iter()
                .filter_map(Value::as_str)
                .filter(|line| !line.contains(" TXT "));
            assert_eq!(section(&output, name), recorded.collect::<Vec<_>>(), "{output}");
        }
    }
}
