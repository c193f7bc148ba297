//! Quotas through the command line, with the manual's example.

use crate::setups::agent::{Agent, eventually, job};

fn example() -> &'static str {
    include_str!("../../../docs/operate/quotas.md").split("```").nth(1).unwrap().trim_start_matches("hcl")
}

#[test]
fn a_job_waits_for_its_quota_and_says_so() {
    let agent = Agent::with_node(&["-dev"], "");
    let run = |line: &str| agent.run(&line.split(' ').collect::<Vec<_>>());
    let apply = |from: &str, to: &str| {
        agent.file("small.hcl", &format!("\u{feff}{}", example().replace(from, to).replace('\n', "\r\n")));
        run("quota apply small.hcl")
    };
    let shows = |line: &str, text: &str| eventually(text, || run(line).text().contains(text).then_some(()));
    assert!(apply("memory", "memroy").failed(1).contains("region_limit: invalid key \"memroy\""));
    assert!(apply("global", "west").failed(1).contains("this cluster's region is \"global\""));
    assert!(run("namespace apply -quota small default").failed(1).contains("non-existent quota"));

    apply("1000", "20").ok();
    run("namespace apply -quota small default").ok();
    agent.submit(&job("web", "service", "sleep 600", "").replace("\"Count\": 1", "\"Count\": 3"));
    shows("job status web", "Quota limit hit \"memory exhausted (32 needed > 20 limit)\"");
    shows("job explain web", "quota \"small\": memory exhausted");
    shows("namespace status default", "16 / 20");
    assert!(run("quota delete small").failed(1).contains("in use by namespace \"default\""));

    apply("count  = 20", "count = 2").ok();
    shows("quota status sm", "32 / 1000");
    shows("job status web", "count exhausted (3 needed > 2 limit)");

    apply("variables = 10", "variables = -1").ok();
    shows("quota status small", "3 / 20");
    assert!(run("var put a b=c").failed(1).contains("quota \"small\" exceeded: variables exhausted"));
    run("namespace apply -quota= default").ok();
    run("var put a b=c").ok();
    run("quota delete small").ok();

    for line in ["quota init", "quota apply spec.hcl", "quota init -json", "quota apply -json spec.json"] {
        run(line).ok();
    }
    assert!(run("quota inspect default").ok().contains("nvidia/gpu"));
}
