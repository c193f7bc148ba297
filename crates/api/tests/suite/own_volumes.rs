//! The names of the volumes that a job brings, and what validation refuses of them.

use model::job::own_volumes::owner_of;
use model::{Job, JobKey};
use serde_json::{Value, json};

fn job(id: &str, source: &str, counts: &[i64]) -> Job {
    let group = |(number, count): (usize, &i64)| {
        let volumes = json!({ "data": { "Create": true, "Source": source } });
        json!({ "Name": format!("g{number}"), "Count": count, "Volumes": volumes, "Tasks": [{ "Name": "t", "Driver": "exec" }] })
    };
    let groups = Value::from_iter(counts.iter().enumerate().map(group));
    let asked: api::job::Job =
        api::json::from_value(&json!({ "ID": id, "Namespace": "team", "TaskGroups": groups })).unwrap();
    asked.into_model().unwrap()
}

#[test]
fn a_volume_is_named_after_the_job_that_asks_for_it() {
    let named = |id, source| job(id, source, &[1]).task_groups[0].volumes["data"].source.clone();
    assert_eq!(named("a", ""), "team/a/data");
    assert_eq!(named("a", "team/a/db"), "team/a/db");
    assert_eq!(named("b/c", "other/a/db"), "team/b/c/db");
    assert_eq!(owner_of("team/b/c/db[1]"), Some(JobKey::new("team", "b/c")));
}

#[test]
fn a_path_and_a_second_writer_are_refused() {
    let faults =
        |source, counts| job("a", source, counts).validate().err().unwrap_or_default().lines().concat();
    assert_eq!(faults("db", &[1]), "");
    assert!(faults("db", &[2]).contains("per_alloc = true"));
    assert!(faults("db", &[1, 1]).contains("another source"));
    for path in ["/srv/a/db", "./a/db", "data/db"] {
        assert!(faults(path, &[1]).contains("no path"), "{path}");
    }
}
