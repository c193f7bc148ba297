//! What policies do to registrations, plans, reverts and scaling.

use serde_json::{Value, json};
use tests::job::unplaceable;

use super::{Answer, NEVER, WRITER, World, has};

const FEW: &str = "main = rule { all job.task_groups as group { group.count < 3 } }";

/// Plans a job and then registers it. Both must answer with this status and text.
async fn submit(world: &World, token: &str, body: &Value, status: u16, part: &str) -> Answer {
    let plan = format!("PUT /v1/job/{}/plan", body["Job"]["ID"].as_str().unwrap());
    has(&world.ask(token, &plan, body).await, status, part);
    let answer = world.ask(token, "PUT /v1/jobs", body).await;
    has(&answer, status, part);
    answer
}

/// A batch job, which has no deployment to keep it from being scaled.
fn batch(id: &str, count: u64) -> Value {
    let mut body = tests::job::raw_exec(id, "batch", count, "/bin/true", &[]);
    body["Job"]["Datacenters"] = json!(["nowhere"]);
    body
}

pub(super) async fn the_three_levels(world: &World) {
    let plain = world.token("plain", WRITER).await;
    let rules = r#"namespace "*" { capabilities = ["submit-job", "sentinel-override"] }"#;
    let trusted = world.token("trusted", rules).await;
    let (job, mut overriding) = (unplaceable("levels"), unplaceable("levels"));
    overriding["PolicyOverride"] = json!(true);
    let (warning, overridden) = (r#""Warnings":"1 warning:\n\n* a : Result: false"#, "policy was overridden");

    world.install("a", "soft-mandatory", NEVER).await;
    world.install("b", "hard-mandatory", NEVER).await;
    submit(world, &trusted, &overriding, 500, "* b : Result: false").await;
    world.remove("b").await;
    let refusal = submit(world, &plain, &job, 500, "").await.1;
    assert_eq!(
        refusal.trim_end(),
        "1 error occurred:\n\t* a : Result: false\n\na:1:1 - Rule \"main\"\n  Value:\n    false"
    );
    submit(world, &plain, &overriding, 403, "Permission denied").await;
    has(&world.ask(&plain, "GET /v1/job/levels", &Value::Null).await, 404, "");
    assert!(!world.cluster.log(0).contains(overridden));

    submit(world, &trusted, &overriding, 200, warning).await;
    crate::setups::servers::logged(&world.cluster, 0, overridden).await;
    let log = world.cluster.log(0);
    let line = log.lines().find(|line| line.contains(overridden)).unwrap();
    assert!(line.contains("levels") && line.contains("trusted") && !log.contains(&trusted), "{line}");

    world.install("a", "advisory", NEVER).await;
    submit(world, &plain, &job, 200, warning).await;
    world.install("a", "hard-mandatory", "main = rule { 1 / 0 }").await;
    submit(world, &plain, &job, 500, "Error message: a:1:15: division by zero").await;
    world.remove("a").await;
    submit(world, &plain, &job, 200, r#""Warnings":"""#).await;
}

pub(super) async fn revert_and_scale_are_judged(world: &World) {
    for count in [5, 1] {
        world.put("/v1/jobs", &batch("sized", count)).await;
    }
    world.install("few", "soft-mandatory", FEW).await;
    let revert = json!({ "JobID": "sized", "JobVersion": 0 });
    has(&world.ask(&world.root, "PUT /v1/job/sized/revert", &revert).await, 500, "group.count = 5");

    let scaler = world.token("scaler", r#"namespace "*" { capabilities = ["scale-job"] }"#).await;
    let scale = async |count: Option<u64>, overrides: bool| {
        let body = json!({ "Count": count, "Target": { "Group": "g" }, "PolicyOverride": overrides });
        world.ask(&scaler, "PUT /v1/job/sized/scale", &body).await
    };
    has(&scale(Some(2), false).await, 200, "");
    let refused = scale(Some(4), false).await;
    has(&refused, 500, "* few : Result: false");
    assert!(!refused.1.contains("Because"), "the token may not read the job: {refused:?}");
    has(&scale(Some(4), true).await, 403, "Permission denied");
    let said = world.run(&["job", "scale", "-detach", "-policy-override", "sized", "4"]).unwrap();
    assert!(said.contains("Job Warnings:") && said.contains("\n      group.count = 4\n"), "{said}");
    has(&scale(None, false).await, 200, "");
    // A lower count passes what failed before, unless the policy is about the request.
    for text in [
        "main = rule { job.task_groups[0].count > 3 }",
        "main = rule { nomad_acl_token.name is \"root\" }",
        "import \"time\" as t\nmain = rule { t.now.year < 2000 }",
    ] {
        world.install("few", "hard-mandatory", text).await;
        has(&scale(Some(3), false).await, 500, "* few : Result: false");
    }
    world.install("few", "hard-mandatory", NEVER).await;
    has(&scale(Some(3), false).await, 200, "* few : Result: false");
    submit(world, &world.root, &batch("sized", 2), 200, "* few : Result: false").await;
    let mut changed = batch("sized", 1);
    changed["Job"]["Priority"] = json!(60);
    submit(world, &world.root, &changed, 500, "* few : Result: false").await;
    assert!(world.run(&["job", "revert", "sized", "0"]).unwrap_err().contains("Error reverting the job"));

    world.install("few", "advisory", FEW).await;
    has(&world.ask(&world.root, "PUT /v1/job/sized/revert", &revert).await, 200, "* few : Result: false");
    world.remove("few").await;
}

pub(super) async fn what_a_policy_sees(world: &World) {
    let token = world.token("seen", WRITER).await;
    let text = r#"
        import "time"
        task = job.task_groups[0].tasks[0]
        print(job.parent_id is "", task.resources.memory_mb, task.restart_policy.mode, task.config.command)
        print(task.artifacts, task.env, job.periodic, job_exists, existing_job.priority, time.now.year > 2024)
        print(namespace.meta, nomad_acl_token.policies, [nomad_acl_token.secret_id])
        main = false
    "#;
    world.install("sees", "advisory", text).await;
    let mut job = unplaceable("seen");
    job["Job"]["Namespace"] = json!("team");
    let first =
        r#"true 10 fail /bin/true\n[] {} null false undefined true\n{\"owner\": \"blue\"} [\"seen\"] [\"\"]"#;
    submit(world, &token, &job, 200, first).await;
    job["Job"]["Priority"] = json!(60);
    submit(world, &token, &job, 200, "null true 50 true").await;

    world
        .install(
            "sees",
            "advisory",
            "print(job.task_groups[0].tasks[0].config, namespace.meta)\nmain = false",
        )
        .await;
    job = unplaceable("bare");
    job["Job"]["TaskGroups"][0]["Tasks"][0]["Config"] = Value::Null;
    submit(world, &token, &job, 200, r"\n{} {}\n").await;
    world.remove("sees").await;
}

/// The count in the request is not the one that would run.
pub(super) async fn preserved_counts_are_judged(world: &World) {
    world.put("/v1/jobs", &batch("kept", 5)).await;
    world.install("few", "hard-mandatory", FEW).await;
    let mut job = batch("kept", 1);
    job["PreserveCounts"] = json!(true);
    has(&world.ask(&world.root, "PUT /v1/jobs", &job).await, 500, "group.count = 5");
    world.put("/v1/jobs", &batch("kept", 1)).await;
    world.remove("few").await;
}

/// Each policy stays below its own limit. A search is charged for its worst case, so these steps take little time.
pub(super) async fn all_policies_share_one_budget(world: &World) {
    let costly = "text = \"a\"\nfor range(16) as _ { text += text }\nmain = all range(4) as _ { text matches \"a|b{40}\" }";
    let names: Vec<_> = (10..22).map(|number| format!("costly{number}")).collect();
    for name in &names {
        world.install(name, "advisory", costly).await;
    }
    world.install("last", "hard-mandatory", costly).await;
    let (_, warnings) = submit(world, &world.root, &batch("costly", 2), 200, "steps for one request").await;
    assert!(!warnings.contains("costly10") && warnings.contains("costly21"), "{warnings}");
    for name in &names {
        world.install(name, "hard-mandatory", costly).await;
    }
    // A policy that had no steps left has not shown that the stored job fails it too.
    submit(world, &world.root, &batch("costly", 1), 500, "steps for one request").await;
    for name in names.iter().map(String::as_str).chain(["last"]) {
        world.remove(name).await;
    }
}
