//! The language, through the crate's public interface. The expected results follow the Sentinel specification, 0.40,
//! and the pages of its imports. No Sentinel runtime has confirmed them.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod bounds;
mod expressions;
mod imports;
mod precheck;
mod reports;
mod statements;
mod subjects;

use sentinel::{Policy, Subject};
use serde_json::json;

/// Saturday, 16 November 2019, 01:20:30.5 UTC.
const NOW_NS: i64 = 1_573_867_230_500_000_000;
const IMPORTS: &str = r#"import "strings"; import "time"; import "units"; import "types"; import "json"; "#;

fn job() -> Subject {
    let task = |name, driver, image| json!({ "name": name, "driver": driver, "config": { "image": image }, "user": "", "env": {} });
    let tasks = [task("web", "docker", "nginx:1"), task("log", "exec", "")];
    let group = json!({ "name": "front", "count": 3, "tasks": tasks, "meta": {}, "scaling": null });
    let mut subject = Subject::default();
    subject.add("job", &json!({ "id": "shop", "datacenters": ["dc1"], "task_groups": [group] })).unwrap();
    subject
}

/// The report of a policy named `p` about [`job`], or `None` if it passes.
fn report(source: &str) -> Option<String> {
    let policy = Policy::parse(source).unwrap_or_else(|error| panic!("{source:.200}\n{error}"));
    policy.evaluate(&mut job(), NOW_NS).err().map(|failure| failure.report("p", true))
}

/// What some statements print, or else their error without its place.
fn output(statements: &str) -> String {
    let report = report(&format!("{IMPORTS}{statements}\nmain = false")).unwrap();
    match report.split_once("Error message: ") {
        Some((_, error)) => format!("error: {}", error.lines().next().unwrap().split_once(' ').unwrap().1),
        None => report.split("\n\n").nth(2).unwrap_or_default().to_owned(),
    }
}

/// Checks lines of the form `expression => value`. A string is expected in quotes.
fn check_values(table: &str) {
    let mut wrong = Vec::new();
    for (expression, wanted) in table.trim().lines().map(|line| line.rsplit_once(" => ").unwrap()) {
        let shown = output(&format!("print([{expression}])"));
        let found = shown.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(&shown);
        if found != wanted {
            wrong.push(format!("{} is {found}, not {wanted}", expression.trim()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
