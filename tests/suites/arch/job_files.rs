//! Checks that `docs/reference/job-files.md` has every key of a job file, and a valid example of every block.

mod defaults;
mod examples;
mod reference;

use std::fs;

use super::files::root;
use crate::setups::agent::Agent;

const PAGE: &str = "docs/reference/job-files.md";
const MARK: &str = "<!-- The rest is written from crates/jobspec/src/schema by the arch suite. -->\n";

/// The comments with which an example says that it does not pass, and what `job validate` must print for it.
const FAULTS: [(&str, &str); 2] =
    [("# Drover refuses this block", "is not supported"), ("# Drover warns of this block", "has no effect")];

#[test]
fn the_reference_has_every_key_of_a_job_file() {
    let path = root().join(PAGE);
    let page = fs::read_to_string(&path).unwrap();
    let (beginning, rest) = page.split_once(MARK).unwrap();
    let current = format!("{beginning}{MARK}{}", reference::markdown(&examples::by_heading(rest)));
    if std::env::var("DROVER_GOLDEN").is_ok_and(|mode| mode == "write") {
        return fs::write(path, current).unwrap();
    }
    assert!(page == current, "{PAGE} is out of date; run this test with DROVER_GOLDEN=write");
}

#[test]
fn the_job_file_of_the_reference_is_valid_without_warnings() {
    let page = fs::read_to_string(root().join(PAGE)).unwrap();
    let (file, _) = page.split_once("```hcl\n").unwrap().1.split_once("```").unwrap();
    let job = defaults::stored(file).unwrap();
    assert_eq!(job.validate_up_to(100, 100).err().map(|faults| faults.to_string()), None);
    assert_eq!(job.warnings(false), Vec::<String>::new());
}

#[test]
fn every_block_has_an_example_that_is_valid_without_warnings() {
    let page = fs::read_to_string(root().join(PAGE)).unwrap();
    let (_, blocks) = page.split_once(MARK).unwrap();
    let examples = examples::by_heading(blocks);
    let agent = Agent::start(&["-dev"], "");
    // The example of `secret` reads this variable.
    agent.run(&["var", "put", "nomad/jobs/web", "password=secret"]).ok();
    let mut wrong = String::new();
    for heading in blocks.lines().filter_map(|line| line.strip_prefix("## ")) {
        let example = examples.get(heading).unwrap_or_else(|| panic!("{PAGE} has no example of {heading}"));
        let job = examples::as_job(heading, example);
        agent.file("example.hcl", &job);
        let done = agent.run(&["job", "validate", "-strict", "example.hcl"]);
        let (passes, said) = (done.exit() == Some(0), done.text() + &done.errors());
        let fault = FAULTS.iter().find(|(comment, _)| example.contains(comment));
        if !fault.map_or(passes, |(_, text)| !passes && said.contains(text)) {
            wrong += &format!("\n## {heading}\n{job}{said}");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}
