//! What the recorded matrices do not show: spellings, positions of mistakes, ties and similar names.

use crate::Capability::{Read, ReadJob, Write};
use crate::{Policy, Rights, Workload};

fn rights(texts: &[&str]) -> Rights {
    Rights::of(&texts.iter().map(|text| Policy::parse(text).unwrap()).collect::<Vec<_>>())
}

#[test]
fn every_spelling_of_a_policy_means_the_same() {
    let plain = rights(&[
        r#"namespace "a" { policy = "read" variables { path "x/*" { capabilities = ["read"] } } }"#,
    ]);
    assert!(plain.variable("a", "x/y", Read) && !plain.variable("a", "x/y", Write));
    for text in [
        "\u{feff}// c\r\nnamespace a {\r\n\"Policy\" = \"read\",\r\nvariables = { path \"x/*\" { capabilities = [\"read\",] } } }\r\n",
        r#"{"namespace":{"a":{"policy":"read","capabilities":null,"variables":{"path":{"x\/*":{"capabilities":["read"]}}}}}}"#,
        r#"{"namespace":[{"a":[{"policy":"read","variables":[{"path":[{"x/*":[{"capabilities":["read"]}]}]}]}]}]}"#,
    ] {
        assert_eq!(rights(&[text]), plain, "{text}");
    }
}

#[test]
fn a_mistake_in_a_policy_names_its_place_and_the_choices() {
    for (text, detail) in [
        (
            "namespace \"a\" {\n  capabilities = [\"fly\"]\n}",
            "line 2, column 19: unknown capability; namespace takes: deny, list-jobs",
        ),
        ("{\"node\":\n{\"policy\": \"x\"}}", "line 2, column 12: policy must be one of: deny, read, write"),
        ("node { policy = read }", "line 1, column 17: `read` is not a value"),
    ] {
        let error = Policy::parse(text).unwrap_err();
        assert!(error.detail.starts_with(detail), "{error:?}");
    }
}

#[test]
fn deny_wins_across_policies_and_ties_go_as_in_nomad() {
    let (read, deny) =
        (r#"namespace "prod*eu" { policy = "read" }"#, r#"namespace "prod*eu" { policy = "deny" }"#);
    assert!(!rights(&[deny, read]).namespace("prod-eu", &[ReadJob]));
    assert!(rights(&[read, r#"namespace "pro*-eu" { policy = "deny" }"#]).namespace("prod-eu", &[ReadJob]));
}

#[test]
fn a_task_without_a_policy_reads_only_its_own_paths() {
    let [namespace, job, group, task] = ["a", "web*", "g", "t"].map(str::to_owned);
    let rights = Rights::default().with_workload(Workload { namespace, job, group, task }.into());
    let reads = |path: &str| rights.variable("a", &format!("nomad/jobs{path}"), Read);
    assert!(["", "/web*", "/web*/g", "/web*/g/t"].into_iter().all(reads));
    assert!(!["/", "x", "/web2", "/web*2", "/web*/g2", "/web*/g/t/x"].into_iter().any(reads));
}

#[test]
fn only_a_rule_with_its_name_opens_the_keys_of_the_ingress() {
    use crate::Capability::{
        AllocExec, AllocNodeExec, DispatchJob, List, ReadFs, RegisterJob, RevertJob, SubmitJob,
    };
    let everything = |label: &str| {
        let names: Vec<_> =
            crate::Scope::Namespace.capabilities()[1..].iter().map(|one| one.name()).collect();
        format!(
            r#"namespace "{label}" {{ capabilities = {names:?} variables {{ path "*" {{ capabilities = ["read", "write"] }} }} }}"#
        )
    };
    let reaches_keys = |rights: &Rights, namespace| {
        let in_tasks = [SubmitJob, RegisterJob, RevertJob, DispatchJob, AllocExec, AllocNodeExec, ReadFs];
        let stored = [Read, Write, List].map(|one| rights.variable(namespace, "certs/shop_example", one));
        (rights.namespace(namespace, &in_tasks), stored)
    };
    for pattern in ["*", "in*", "ingress*", "*ingress"] {
        let rights = rights(&[&everything(pattern)]);
        assert_eq!(reaches_keys(&rights, "ingress"), (false, [false; 3]), "{pattern}");
        assert!(rights.namespace("ingress", &[ReadJob]), "{pattern}");
    }
    assert_eq!(reaches_keys(&rights(&[&everything("*")]), "ingress-2"), (true, [true; 3]));
    assert_eq!(
        reaches_keys(&rights(&[&everything("*"), &everything("ingress")]), "ingress"),
        (true, [true; 3])
    );

    let denial = r#"namespace "*" { variables { path "certs/shop_example" { capabilities = ["deny"] } } }"#;
    assert_eq!(reaches_keys(&rights(&[denial, &everything("ingress")]), "ingress"), (true, [false; 3]));
}
