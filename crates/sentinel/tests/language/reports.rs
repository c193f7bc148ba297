//! The text of a failure.

use sentinel::Policy;

use crate::{NOW_NS, job, report};

const DRIVERS: &str = r#"named = rule { job.id is not empty }
in_containers = rule {
  all job.task_groups as group {
    all group.tasks as task { group.count > 0 and task.driver in ["docker", "java"] }
  }
}
main = rule { named and in_containers }
"#;

/// The lines after the last `Because:`.
fn last_reasons(source: &str) -> String {
    report(source).unwrap().rsplit_once("  Because:\n").unwrap().1.to_owned()
}

#[test]
fn a_plain_failure_reads_as_nomads() {
    let rule = "p:2:1 - Rule \"main\"\n  Value:\n    false";
    assert_eq!(report("\nmain = rule { false }").unwrap(), format!("p : Result: false\n\n{rule}"));
    let printing = report("print(\"a\", 1); print([\"b\"])\nmain = rule { false }").unwrap();
    assert_eq!(printing, format!("p : Result: false\n\nPrint messages:\n\na 1\n[\"b\"]\n\n{rule}"));
}

#[test]
fn an_error_replaces_the_rules() {
    let wanted = "p : Result: false\n\nError message: p:2:19: division by zero\n\nPrint messages:\n\nbefore";
    assert_eq!(report("print(\"before\")\nmain = rule { 1 < 1 / 0 }").unwrap(), wanted);
}

#[test]
fn only_the_rule_the_item_and_the_condition_that_failed_are_named() {
    let rules = "p : Result: false\n\np:7:1 - Rule \"main\"\n  Value:\n    false\n\np:2:1 - Rule \"in_containers\"\n  Value:\n    false";
    let because = r#"
  Because:
    p:4:51: task.driver in ["docker", "java"] -> false
      group = {"name": "front", ...}
      task = {"name": "log", ...}
      task.driver = "exec""#;
    let failure = Policy::parse(DRIVERS).unwrap().evaluate(&mut job(), NOW_NS).unwrap_err();
    assert_eq!(failure.report("p", true), format!("{rules}{because}"));
    assert_eq!(failure.report("p", false), rules);
}

#[test]
fn a_misspelt_field_shows_as_undefined() {
    let wanted = "    p:1:15: job.priorty < 80 -> undefined\n      job.priorty = undefined";
    assert_eq!(last_reasons("main = rule { job.priorty < 80 }"), wanted);
}

#[test]
fn a_function_is_explained_by_the_way_to_its_return() {
    let source =
        "f = func() {\n for [1, 2, 3] as n {\n  if n > 1 { return false }\n }\n}\nmain = rule { f() }";
    assert_eq!(last_reasons(source), "    p:3:6: n > 1 -> true\n      n = 2\n    f() = false");
}

#[test]
fn reasons_stay_short() {
    let reasons = last_reasons("long = range(5000)\nmain = rule { any long as n { long is [n] } }");
    assert!(reasons.contains("n = 2") && reasons.len() < 2_000, "{reasons}");
}

#[test]
fn a_report_without_values_has_nothing_of_the_subject() {
    for source in [
        "main = rule { filter job as key, _ { key is \"id\" } }",
        "main = job.id",
        "print(job.id)\nmain = false",
        "main = rule { error(job.id) }",
        "main = rule { \"\" matches \"(\" + job.id }",
        "import \"time\"\nmain = rule { time.load(job.id).year > 0 }",
    ] {
        let failure = Policy::parse(source).unwrap().evaluate(&mut job(), NOW_NS).unwrap_err();
        let reports = [true, false].map(|with_values| failure.report("p", with_values));
        assert!(reports[0].contains("shop") && !reports[1].contains("shop"), "{reports:?}");
    }
}
