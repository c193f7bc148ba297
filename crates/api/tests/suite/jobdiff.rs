//! Compares job diffs with Nomad's, excluding the scheduler's updates and annotations.

use std::collections::BTreeSet;

use api::job::Job;
use serde_json::Value;

const CASES: &str = include_str!("../../../../tests/vectors/jobdiff.json");

/// Cases where Drover's diff differs, with the reason.
const DIFFERENT: [(&str, &str); 3] = [
    (
        "scaling Type: edit",
        "the recorded agent filled a policy's type in the new job and not yet in the stored one; ours is filled in both",
    ),
    ("connect proxy expose: edit", "requests may spell `Expose.Paths` as `Path`; only `Paths` is read here"),
    ("artifact second", "Nomad shows a second artifact with the same destination as an edit of the first"),
];

/// In this many cases Drover names all that Nomad names, and also what Nomad forgets.
const NAMING_MORE: usize = 39;

/// The fields that differ, each with its path and both values.
fn changes(diff: &Value, above: &str, found: &mut BTreeSet<String>) {
    let path = format!("{above}/{}", diff["Name"]);
    if diff["Old"] != diff["New"] {
        found.insert(format!("{path} {} {}", diff["Old"], diff["New"]));
    }
    let below =
        ["Fields", "Objects", "TaskGroups", "Tasks"].into_iter().filter_map(|key| diff[key].as_array());
    below.flatten().for_each(|part| changes(part, &path, found));
}

fn names_more(ours: &Value, nomads: &Value) -> bool {
    let (mut named, mut by_nomad) = Default::default();
    changes(ours, "", &mut named);
    changes(nomads, "", &mut by_nomad);
    named.is_superset(&by_nomad) && named != by_nomad
}

fn canonical(request: &Value) -> Option<model::Job> {
    let job: Job = api::json::from_value(request).ok()?;
    let mut job = job.into_model().ok()?;
    job.add_implied_constraints();
    Some(job)
}

/// Removes scheduler annotations and empty values.
fn structure(value: &Value, unordered: bool) -> Value {
    match value {
        Value::Object(map) => {
            let kept = map.iter().filter(|(key, value)| {
                let added = ["Annotations", "Updates"].contains(&key.as_str());
                !(added || value.is_null() || value.as_array().is_some_and(Vec::is_empty))
            });
            kept.map(|(key, value)| {
                let mut value = structure(value, unordered);
                if let (true, "Objects", Value::Array(items)) = (unordered, key.as_str(), &mut value) {
                    items.sort_by_key(Value::to_string);
                }
                (key.clone(), value)
            })
            .collect()
        }
        Value::Array(items) => items.iter().map(|item| structure(item, unordered)).collect(),
        value => value.clone(),
    }
}

#[test]
fn diffs_match_nomads() {
    let cases: Vec<Value> = serde_json::from_str(CASES).expect("the vectors are JSON");
    let (mut bad, mut names, mut more) = (Vec::new(), Vec::new(), Vec::new());
    for case in &cases {
        let old = case.get("old").filter(|old| !old.is_null()).map(canonical);
        let new = canonical(&case["new"]);
        let got = match (old, new) {
            (Some(None), _) | (_, None) => Value::Null,
            (old, Some(new)) => {
                serde_json::to_value(api::diff::job(old.flatten().as_ref(), &new)).unwrap_or_default()
            }
        };
        let unordered = case["unordered"] == true;
        let (want, got) = (structure(&case["diff"], unordered), structure(&got, unordered));
        if names_more(&got, &want) {
            more.push(&case["name"]);
        } else if want != got {
            names.push(case["name"].as_str().unwrap_or_default());
            bad.push(format!("{}\n   want {want}\n   got  {got}", case["name"]));
        }
    }
    // A new mismatch is a regression. A fixed one must be removed from the list.
    let listed = DIFFERENT.map(|(name, _)| name);
    assert_eq!(names, listed, "{} of {} differ\n{}", bad.len(), cases.len(), bad.join("\n"));
    assert_eq!(more.len(), NAMING_MORE, "{more:?}");
}

/// Uses the registration warnings that were recorded along with diffs and placements.
#[test]
fn warnings_match_nomads() {
    let placements = include_str!("../../../../tests/vectors/placement.json");
    for text in [CASES, placements] {
        let cases: Vec<Value> = serde_json::from_str(text).expect("the vectors are JSON");
        let mut seen = 0;
        for case in cases.iter().filter(|case| case.get("warnings").is_some()) {
            let job = case.get("new").or_else(|| case.get("job")).expect("a case has a job");
            let job: Job = api::json::from_value(job).expect("a job");
            let Ok(job) = job.into_model() else { continue };
            let mut warnings = job.warnings(false);
            // The manual names the keys that only Envoy would read.
            warnings.retain(|warning| !warning.ends_with("Drover's own TCP proxy"));
            let warnings = model::job::warnings::warnings_text(&warnings);
            assert_eq!(case["warnings"].as_str().unwrap_or_default(), warnings, "{}", case["name"]);
            seen += 1;
        }
        assert!(seen > 0, "no case was checked");
    }
}

#[test]
fn artifacts_with_one_destination_are_each_named() {
    let job = |sources: &[&str]| {
        let artifacts: Value =
            sources.iter().map(|source| serde_json::json!({ "GetterSource": source })).collect();
        let groups = serde_json::json!([{ "Name": "g", "Tasks": [{ "Name": "t", "Artifacts": artifacts }] }]);
        canonical(&serde_json::json!({ "ID": "a", "TaskGroups": groups })).expect("a job")
    };
    let diff =
        api::diff::job(Some(&job(&["old-1", "kept", "old-2"])), &job(&["kept", "new-1", "new-2", "new-3"]));
    let text = serde_json::to_string(&diff).expect("a diff is JSON");
    assert_eq!(["old-", "new-", "kept"].map(|part| text.matches(part).count()), [2, 3, 0]);
}
