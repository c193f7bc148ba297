//! Sentinel policies on a cluster with ACLs. The checks share it to save time, and their requests go through its
//! client agent. The language has its own tests, in `crates/sentinel`.

mod collections;
mod jobs;
mod managing;

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::unplaceable;

const CLIENT: usize = 1;
const NEVER: &str = "main = rule { false }\n";
const WRITER: &str = r#"namespace "*" { policy = "write" }"#;

/// A status and a body.
type Answer = (u16, String);

struct World {
    cluster: Cluster,
    http: reqwest::Client,
    root: String,
}

#[tokio::test]
async fn policies_judge_jobs_and_volumes() {
    let mut cluster = crate::setups::tasks::cluster(1).await;
    let refused = cluster.put(0, "/v1/sentinel/policy/p", &policy("p", "advisory", NEVER)).await.unwrap_err();
    assert!(refused.to_string().contains("ACL support disabled"), "{refused}");
    cluster.restart_with(0, "acl { enabled = true }").await.unwrap();
    let root = cluster.bootstrap_acls().await.unwrap();
    eventually("the client agent's session", || cluster.get(CLIENT, "/v1/sentinel/policies")).await;
    let mut world = World { cluster, http: reqwest::Client::new(), root };
    managing::commands_write_list_read_and_delete(&world);
    managing::a_list_blocks_until_a_write(&world).await;
    managing::needs_the_sentinel_rule(&world).await;
    managing::unusable_policies_are_refused(&world).await;
    managing::a_dry_run_lists_what_would_fail(&world).await;
    jobs::the_three_levels(&world).await;
    jobs::revert_and_scale_are_judged(&world).await;
    jobs::what_a_policy_sees(&world).await;
    jobs::preserved_counts_are_judged(&world).await;
    jobs::all_policies_share_one_budget(&world).await;
    host_volumes_are_judged(&world).await;
    a_policy_outlasts_a_restart(&mut world).await;
    managing::the_number_of_policies_is_limited(&world).await;
}

async fn host_volumes_are_judged(world: &World) {
    let text = r#"main = rule { node.name is not empty and node_pool.name is "default" and not volume_exists and
        volume.name is not "scratch" }"#;
    let mut body = policy("volumes", "soft-mandatory", text);
    body["Scope"] = json!("submit-host-volume");
    world.put("/v1/sentinel/policy/volumes", &body).await;
    world.put("/v1/jobs", &unplaceable("beside-volumes")).await;
    let file = |name: &str| world.file("volume.hcl", &format!("type = \"host\"\nname = \"{name}\"\n"));
    eventually("a volume", async || world.run(&["volume", "create", &file("data")])).await;
    let refused = world.run(&["volume", "create", &file("scratch")]).unwrap_err();
    assert!(refused.contains("\n      volume.name = \"scratch\""), "{refused}");

    let node = world.cluster.get(0, "/v1/nodes").await.unwrap()[0]["ID"].clone();
    let volume = json!({ "Name": "scratch", "NodeID": node, "HostPath": "/tmp" });
    let token =
        world.token("registrar", r#"namespace "*" { capabilities = ["host-volume-register"] }"#).await;
    let register = async |overrides: bool| {
        let body = json!({ "Volume": volume, "PolicyOverride": overrides });
        world.ask(&token, "PUT /v1/volume/host/register", &body).await
    };
    let refused = register(false).await;
    has(&refused, 500, "* volumes : Result: false");
    assert!(!refused.1.contains("Because"), "the token may not read the node: {refused:?}");
    has(&register(true).await, 403, "Permission denied");

    let made = world.run(&["volume", "create", "-policy-override", &file("scratch")]).unwrap();
    assert!(made.contains("Volume Warnings:\n1 warning:\n\n* volumes : Result: false\n"), "{made}");
    body["Policy"] = json!(r#"main = rule { existing_volume.name is "data" }"#);
    let tried = world.put("/v1/sentinel/policy/volumes/dry-run", &body).await;
    assert_eq!((&tried["Checked"], tried["Failed"].as_array().unwrap().len()), (&json!(2), 1));
}

async fn a_policy_outlasts_a_restart(world: &mut World) {
    world.install("kept", "hard-mandatory", NEVER).await;
    world.cluster.restart_with(0, "").await.unwrap();
    eventually("the refusal", async || {
        let answer = world.cluster.put(0, "/v1/jobs", &unplaceable("late")).await;
        let error = answer.expect_err("the job was accepted").to_string();
        if error.contains("* kept : Result: false") { Ok(()) } else { Err(error) }
    })
    .await;
}

fn policy(name: &str, level: &str, text: &str) -> Value {
    json!({ "Name": name, "Scope": "submit-job", "EnforcementLevel": level, "Policy": text })
}

#[track_caller]
fn has(answer: &Answer, status: u16, part: &str) {
    assert!(answer.0 == status && answer.1.contains(part), "expected {status} with {part:?}: {answer:?}");
}

impl World {
    /// Sends `METHOD path`.
    async fn ask(&self, token: &str, line: &str, body: &Value) -> Answer {
        let (method, path) = line.split_once(' ').unwrap();
        let request = self.http.request(method.parse().unwrap(), self.cluster.address(CLIENT) + path);
        let answer = request.header("x-nomad-token", token).json(body).send().await.unwrap();
        (answer.status().as_u16(), answer.text().await.unwrap())
    }

    /// Writes with the management token.
    async fn put(&self, path: &str, body: &Value) -> Value {
        self.cluster.put(CLIENT, path, body).await.unwrap()
    }

    async fn install(&self, name: &str, level: &str, text: &str) {
        self.put(&format!("/v1/sentinel/policy/{name}"), &policy(name, level, text)).await;
    }

    async fn remove(&self, name: &str) {
        has(
            &self.ask(&self.root, &format!("DELETE /v1/sentinel/policy/{name}"), &Value::Null).await,
            200,
            "",
        );
    }

    /// The secret of a new token with a new ACL policy.
    async fn token(&self, name: &str, rules: &str) -> String {
        self.put(&format!("/v1/acl/policy/{name}"), &json!({ "Name": name, "Rules": rules })).await;
        let token =
            self.put("/v1/acl/token", &json!({ "Name": name, "Type": "client", "Policies": [name] })).await;
        token["SecretID"].as_str().unwrap().to_owned()
    }

    /// Runs a command with the management token.
    fn run(&self, words: &[&str]) -> Result<String, String> {
        let mut command = Command::new(tests::bin());
        command.args(words).env("NOMAD_ADDR", self.cluster.address(CLIENT)).env("NOMAD_TOKEN", &self.root);
        crate::setups::servers::text_of(&command.output().unwrap())
    }

    /// Writes a file and returns its path.
    fn file(&self, name: &str, text: &str) -> String {
        let path = self.cluster.dir().join(name);
        fs::write(&path, text).unwrap();
        path.display().to_string()
    }
}
