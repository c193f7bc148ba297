//! The names and capabilities of namespaces.

use model::job::Job;
use model::namespace::{Capabilities, Namespace};
use model::{Task, TaskGroup};

#[test]
fn drivers_are_forbidden_by_name() {
    let disabled_task_drivers = vec!["docker".to_owned()];
    let capabilities = Some(Capabilities { disabled_task_drivers, ..Capabilities::default() });
    let namespace = Namespace { name: "a".into(), capabilities, ..Namespace::default() };
    let task = Task { driver: "docker".into(), ..Task::default() };
    let group = TaskGroup { tasks: vec![task], ..TaskGroup::default() };
    let job = Job { task_groups: vec![group].into(), ..Job::default() };
    assert_eq!(namespace.forbidden(&job), ["used task driver \"docker\" is not allowed in namespace \"a\""]);
    assert!(Namespace::built_in().forbidden(&job).is_empty());
}

#[test]
fn names_are_checked() {
    let named = |name: &str| Namespace { name: name.into(), ..Namespace::default() }.faults();
    assert!(named("a-B9").is_empty());
    assert_eq!(named("a b"), ["invalid name \"a b\". Must match regex ^[a-zA-Z0-9-]{1,128}$"]);
    assert!(!named("").is_empty() && !named("a_b").is_empty() && !named(&"n".repeat(129)).is_empty());
}
