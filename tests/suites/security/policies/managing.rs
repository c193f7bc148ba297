//! Writing, reading, trying and deleting policies.

use serde_json::{Value, json};
use tests::job::unplaceable;

use super::{NEVER, World, has, policy};

pub(super) fn commands_write_list_read_and_delete(world: &World) {
    let run = |words: &[&str]| world.run(&[&["sentinel"], words].concat()).unwrap();
    let file = world.file("never.sentinel", NEVER);
    assert_eq!(run(&["list"]), "No policies found\n");
    let written = run(&["apply", "-scope=submit-csi-volume", "-description=None", "never", &file]);
    assert_eq!(written, "Successfully wrote \"never\" Sentinel policy!\n");
    let table = "Name   Scope              Enforcement Level  Description\nnever  submit-csi-volume  advisory           None\n";
    assert_eq!(run(&["list"]), table);
    let facts = "Name              = never\nScope             = submit-csi-volume\nEnforcement Level = advisory\nDescription       = None\n";
    assert_eq!(run(&["read", "never"]), format!("{facts}Policy:\n{NEVER}"));
    assert_eq!(run(&["read", "-raw", "never"]), NEVER);
    assert_eq!(run(&["delete", "never"]), "Successfully deleted \"never\" Sentinel policy!\n");
    assert!(world.run(&["sentinel", "read", "never"]).unwrap_err().contains("404"));
}

pub(super) async fn a_list_blocks_until_a_write(world: &World) {
    world.install("first", "advisory", NEVER).await;
    let first = world.cluster.get(0, "/v1/sentinel/policy/first").await.unwrap();
    let path = format!("/v1/sentinel/policies?index={}&wait=15s", first["ModifyIndex"]);
    let (listed, ()) =
        tokio::join!(world.cluster.get(0, &path), world.install("first", "advisory", "main = true"));
    let second = &listed.unwrap()[0];
    assert_eq!((&second["CreateIndex"], &second["Policy"]), (&first["CreateIndex"], &Value::Null));
    assert_ne!(second["Hash"], first["Hash"]);
    world.remove("first").await;
}

pub(super) async fn needs_the_sentinel_rule(world: &World) {
    let writer = world.token("author", r#"sentinel { policy = "write" }"#).await;
    let reader = world.token("auditor", r#"sentinel { policy = "read" }"#).await;
    let other = world.token("developer", super::WRITER).await;
    for (line, of_reader) in [
        ("PUT /v1/sentinel/policy/p", 403),
        ("PUT /v1/sentinel/policy/p/dry-run", 403),
        ("GET /v1/sentinel/policy/p", 200),
        ("GET /v1/sentinel/policies", 200),
        ("DELETE /v1/sentinel/policy/p", 403),
    ] {
        for (token, status) in [(&other, 403), (&reader, of_reader), (&writer, 200)] {
            has(&world.ask(token, line, &policy("p", "advisory", NEVER)).await, status, "");
        }
    }
}

pub(super) async fn unusable_policies_are_refused(world: &World) {
    for (field, value, why) in [
        ("Policy", "main = rule {\n  1 +\n}", "p:3:1: expected an expression"),
        ("Policy", "import \"http\"\nmain = true", "p:1:8: import \"http\" is not available"),
        ("Policy", "", "the policy has no rule \"main\""),
        ("Scope", "submit-anything", "invalid scope \"submit-anything\""),
        ("EnforcementLevel", "strict", "invalid enforcement level \"strict\""),
        ("Description", &"d".repeat(257), "description longer than 256"),
        ("Name", "q", "does not match request path"),
    ] {
        let mut body = policy("p", "advisory", NEVER);
        body[field] = json!(value);
        has(&world.ask(&world.root, "PUT /v1/sentinel/policy/p", &body).await, 400, why);
    }
    assert_eq!(world.cluster.get(0, "/v1/sentinel/policies").await.unwrap(), json!([]));
}

pub(super) async fn a_dry_run_lists_what_would_fail(world: &World) {
    world.put("/v1/namespace/team", &json!({ "Name": "team", "Meta": { "owner": "blue" } })).await;
    for (id, namespace, priority) in
        [("calm", "default", 50), ("urgent", "team", 90), ("stopped", "default", 90)]
    {
        let mut body = unplaceable(id);
        (body["Job"]["Namespace"], body["Job"]["Priority"]) = (json!(namespace), json!(priority));
        world.put("/v1/jobs", &body).await;
    }
    world.cluster.delete(0, "/v1/job/stopped").await.unwrap();
    let text = "main = rule { job.priority < 80 }";
    let file = world.file("low.sentinel", text);
    let said = world.run(&["sentinel", "apply", "-dry-run", "-scope=submit-job", "low", &file]).unwrap();
    let end = "job.priority = 90\n\nID      Namespace\nurgent  team\n\n1 of 2 jobs would fail \"low\". The policy was not written.\n";
    assert!(said.ends_with(end), "{said}");
    assert_eq!(world.cluster.get(0, "/v1/sentinel/policies").await.unwrap(), json!([]));

    let token = world
        .token("tester", r#"sentinel { policy = "write" } namespace "default" { policy = "read" }"#)
        .await;
    let tried =
        world.ask(&token, "PUT /v1/sentinel/policy/low/dry-run", &policy("low", "advisory", text)).await;
    has(&tried, 200, r#"{"Checked":1,"Failed":[],"Unchecked":1}"#);
}

pub(super) async fn the_number_of_policies_is_limited(world: &World) {
    let present = world.cluster.get(0, "/v1/sentinel/policies").await.unwrap().as_array().unwrap().len();
    let names: Vec<_> = (present..500).map(|number| format!("p{number}")).collect();
    for names in names.chunks(25) {
        futures::future::join_all(names.iter().map(|name| world.install(name, "advisory", NEVER))).await;
    }
    let refused = world.ask(&world.root, "PUT /v1/sentinel/policy/p", &policy("p", "advisory", NEVER)).await;
    has(&refused, 400, "at most 500 Sentinel policies");
    world.install("p499", "advisory", "main = true").await;
}
