//! A region copies the shared objects of the authoritative one, and never deletes on a doubt.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::unplaceable;

use super::{ask, region};
use crate::setups::servers::logged;

const ACLS: &str = "acl { enabled = true }";

fn following(token: &str) -> String {
    format!("acl {{ replication_token = \"{token}\" }}\nserver {{ authoritative_region = \"east\" }}")
}

/// Waits until the request is answered with `status`, and returns the answer.
async fn answers(cluster: &Cluster, token: &str, request: &str, body: Value, status: u16) -> String {
    eventually(&format!("{request} answers {status}"), async || {
        match ask(cluster, 0, token, request, &body).await {
            (found, text) if found == status => Ok(text),
            other => Err(other),
        }
    })
    .await
}

async fn read(cluster: &Cluster, token: &str, path: &str) -> Value {
    serde_json::from_str(&answers(cluster, token, &format!("GET {path}"), Value::Null, 200).await).unwrap()
}

async fn join(east: &Cluster, west: &Cluster) {
    east.put(0, &format!("/v1/agent/join?address={}", west.reached_at()[0]), &Value::Null).await.unwrap();
}

#[tokio::test]
async fn shared_objects_are_written_in_one_region_and_hold_in_all() {
    let mut east = region("east", 1, 0, ACLS).await;
    let root = east.bootstrap_acls().await.unwrap();
    let mut west = region("west", 1, 0, &format!("{ACLS}\n{}", following(&root))).await;
    join(&east, &west).await;
    let limit = |region: &str, cpu: u64| json!({ "Region": region, "RegionLimit": { "CPU": cpu } });
    let method = json!({ "Name": "ci", "Type": "JWT", "TokenLocality": "global", "MaxTokenTTL": "1h",
        "Config": { "JWKSURL": "http://127.0.0.1:1/keys" } });
    let policy = |text: &str| json!({ "Name": "named", "Scope": "submit-job", "EnforcementLevel": "hard-mandatory", "Policy": text });
    let writes = [
        ("/v1/quota/small", json!({ "Name": "small", "Limits": [limit("east", 100), limit("west", 200)] })),
        ("/v1/namespace/team", json!({ "Name": "team", "Quota": "small" })),
        ("/v1/node/pool/gpu", json!({ "Name": "gpu" })),
        (
            "/v1/acl/policy/reader",
            json!({ "Name": "reader", "Rules": "namespace \"team\" { policy = \"read\" }" }),
        ),
        ("/v1/acl/auth-method/ci", method),
        ("/v1/sentinel/policy/named", policy(r#"main = rule { job.id is not "banned" }"#)),
    ];
    for (path, body) in &writes {
        answers(&west, &root, &format!("PUT {path}"), body.clone(), 200).await;
        east.get(0, path).await.unwrap();
        read(&west, &root, path).await;
    }
    // The answer waits for the copy, but only for a second.
    let asked = std::time::Instant::now();
    answers(&west, &root, "PUT /v1/namespace/fresh", json!({ "Name": "fresh" }), 200).await;
    let (status, _) = ask(&west, 0, &root, "GET /v1/namespace/fresh", &Value::Null).await;
    assert!(status == 200 || asked.elapsed().as_secs() >= 1, "the answer came before the copy");
    let usage = read(&west, &root, "/v1/quota/usage/small").await;
    assert_eq!(usage["Used"].as_object().unwrap().values().next().unwrap()["Region"], "west");
    let role = east
        .put(0, "/v1/acl/role", &json!({ "Name": "a", "Policies": [{ "Name": "reader" }] }))
        .await
        .unwrap();
    let global = json!({ "Type": "client", "Roles": [{ "ID": role["ID"] }], "Global": true });
    let global: Value =
        serde_json::from_str(&answers(&west, &root, "PUT /v1/acl/token", global, 200).await).unwrap();
    let (secret, token) = (
        global["SecretID"].as_str().unwrap(),
        format!("/v1/acl/token/{}", global["AccessorID"].as_str().unwrap()),
    );
    let copy = read(&west, &root, &token).await;
    assert_eq!((&copy["SecretID"], &copy["CreateTime"]), (&global["SecretID"], &global["CreateTime"]));
    read(&west, secret, "/v1/jobs?namespace=team").await;
    let of_west = answers(&west, &root, "PUT /v1/acl/token", json!({ "Type": "management" }), 200).await;
    let of_west: Value = serde_json::from_str(&of_west).unwrap();
    let twice = json!({ "Type": "management", "Global": false, "global": true });
    let (status, text) =
        ask(&west, 0, of_west["SecretID"].as_str().unwrap(), "PUT /v1/acl/token", &twice).await;
    assert!(status == 403 || text.contains("\"Global\":false"), "{status} {text}");
    let local = east.put(0, "/v1/acl/token", &json!({ "Type": "management" })).await.unwrap();

    answers(&west, &root, "PUT /v1/jobs?namespace=team", unplaceable("user"), 200).await;
    let refusal = answers(&west, &root, "PUT /v1/jobs", unplaceable("banned"), 500).await;
    assert!(refusal.contains("* named : Result: false"), "{refusal}");
    let tried =
        answers(&west, &root, "PUT /v1/sentinel/policy/named/dry-run", policy("main = false"), 200).await;
    assert!(tried.contains(r#""ID":"user""#), "{tried}");
    let refusal = east.delete(0, "/v1/namespace/team").await.unwrap_err().to_string();
    assert!(refusal.contains("has non-terminal jobs in regions: [west]"), "{refusal}");
    answers(&west, &root, &format!("DELETE {token}"), Value::Null, 200).await;
    answers(&west, secret, "GET /v1/jobs?namespace=team", Value::Null, 403).await;
    assert_eq!(ask(&west, 0, local["SecretID"].as_str().unwrap(), "GET /v1/jobs", &Value::Null).await.0, 403);

    west.restart_with(0, &following("00000000-0000-0000-0000-000000000000")).await.unwrap();
    logged(&west, 0, "acl.replication_token is no management token there").await;
    for (path, _) in &writes {
        read(&west, &root, path).await;
    }
    west.restart_with(0, "server { authoritative_region = \"west\" }").await.unwrap();
    assert!(answers(&west, "", "PUT /v1/acl/bootstrap", json!({}), 400).await.contains("already done"));
}

#[tokio::test]
async fn a_region_that_joins_is_told_what_it_loses_and_keeps_what_it_uses() {
    let (mut east, mut west) = tokio::join!(region("east", 1, 0, ACLS), region("west", 1, 0, ACLS));
    let root = east.bootstrap_acls().await.unwrap();
    let own_root = west.bootstrap_acls().await.unwrap();
    west.put(0, "/v1/acl/policy/own", &json!({ "Name": "own", "Rules": "node { policy = \"read\" }" }))
        .await
        .unwrap();
    west.put(0, "/v1/namespace/busy", &json!({ "Name": "busy" })).await.unwrap();
    west.put(0, "/v1/jobs?namespace=busy", &unplaceable("user")).await.unwrap();
    let local = west.put(0, "/v1/acl/token", &json!({ "Type": "management" })).await.unwrap();
    let local = local["SecretID"].as_str().unwrap();
    west.restart_with(0, &following(&root)).await.unwrap();
    read(&west, local, "/v1/jobs").await;
    join(&east, &west).await;

    logged(&west, 0, "the authoritative region's objects replace these").await;
    let losing = read(&west, local, "/v1/operator/replication").await["Losing"].to_string();
    assert!(
        ["policy \\\"own", "namespace \\\"busy", "global token"].iter().all(|name| losing.contains(name)),
        "{losing}"
    );
    west.get(0, "/v1/acl/policy/own").await.unwrap();

    answers(&west, &root, "GET /v1/acl/policy/own", Value::Null, 404).await;
    answers(&west, &own_root, "GET /v1/jobs", Value::Null, 403).await;
    read(&west, local, "/v1/namespace/busy").await;
    answers(&west, local, "DELETE /v1/job/user?namespace=busy&purge=true", Value::Null, 200).await;
    answers(&west, local, "GET /v1/namespace/busy", Value::Null, 404).await;
    let files = std::fs::read_dir(west.data_dir(0).join("server")).unwrap().map(|file| file.unwrap().path());
    let mut saved = files.filter(|path| path.to_string_lossy().contains("before-replication"));
    assert!(std::fs::read_to_string(saved.next().unwrap()).unwrap().contains("node { policy"));
}
