//! Access control on one cluster, from turning it on under a running task to the loss of its leader.
//!
//! The checks share the cluster to save time. Its client agents have no `acl` block of their own.

mod files;
mod login;
mod matrix;
mod recovery;
mod streams;
mod tasks;

use std::cell::RefCell;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;

const ACL: &str =
    r#"log_level = "DEBUG" acl { enabled = true token_ttl = "3s" token_min_expiration_ttl = "1ms" }"#;
const SERVERS: usize = 3;
/// The client agent that runs the tasks.
const CLIENT: usize = 3;

struct World {
    cluster: Cluster,
    http: reqwest::Client,
    root: String,
    /// The running allocation of the job `payroll`.
    alloc: Value,
    /// What must appear in no file of the cluster.
    canaries: RefCell<Vec<String>>,
}

#[tokio::test]
async fn acls_guard_a_running_cluster() {
    let mut cluster = Cluster::start(tests::bin(), &std::env::temp_dir(), SERVERS, 1).await.unwrap();
    let alloc = tasks::start(&cluster).await;
    for server in 0..SERVERS {
        cluster.restart_with(server, &format!("{ACL} audit {{ enabled = true }}")).await.unwrap();
        cluster.kill(server).unwrap();
        let traces = cluster.dir().join(format!("traces{server}"));
        cluster.spawn_with(server, &[("DROVER_TRACE_FILE", traces.to_str().unwrap())]).unwrap();
    }
    let root = cluster.bootstrap_acls().await.unwrap();
    let mut world =
        World { cluster, http: reqwest::Client::new(), canaries: vec![root.clone()].into(), root, alloc };
    tasks::templates_follow_the_rights_of_their_task(&world).await;
    tasks::identities_and_the_socket(&world).await;
    files::stay_inside_the_allocation(&world).await;
    streams::end_with_their_token(&world).await;
    login::by_jwt_and_oidc(&world).await;
    matrix::outsiders_learn_nothing(&world).await;
    tasks::volumes_and_disks_reach_the_nodes(&mut world).await;
    recovery::keys_backups_and_canaries(&world).await;
    matrix::insiders_pass(&world).await;
    recovery::reset_and_loss_of_the_leader(&mut world).await;
}

impl World {
    /// Sends `METHOD path` to an agent.
    async fn open(
        &self,
        agent: usize,
        token: &str,
        line: &str,
        body: &Value,
    ) -> reqwest::Result<reqwest::Response> {
        let (method, path) = line.split_once(' ').unwrap();
        let request = self.http.request(method.parse().unwrap(), self.cluster.address(agent) + path);
        request.timeout(tests::eventually::TIMEOUT).header("x-nomad-token", token).json(body).send().await
    }

    /// The status and the whole body; status 0 without an answer.
    async fn ask(&self, agent: usize, token: &str, line: &str, body: &Value) -> (u16, String) {
        match self.open(agent, token, line, body).await {
            Ok(answer) => (answer.status().as_u16(), answer.text().await.unwrap()),
            Err(error) => (0, error.to_string()),
        }
    }

    /// Repeats a request without a body until its answer has this status and contains `part`.
    async fn answers(&self, agent: usize, token: &str, line: &str, status: u16, part: &str) -> String {
        eventually(&format!("{status} {part:?} for {line}"), async || {
            let answer = self.ask(agent, token, line, &json!({})).await;
            if answer.0 == status && answer.1.contains(part) { Ok(answer.1) } else { Err(answer) }
        })
        .await
    }

    /// Writes with the management token.
    async fn put(&self, path: &str, body: Value) -> Value {
        let (status, text) = self.ask(0, &self.root, &format!("PUT {path}"), &body).await;
        assert_eq!(status, 200, "{path}: {text}");
        serde_json::from_str(&text).unwrap_or_default()
    }

    /// Runs a command with the management token. Its words are separated by single blanks.
    fn run(&self, line: &str) -> String {
        let words: Vec<_> = line.split(' ').collect();
        let flags = words.iter().position(|word| word.starts_with('-')).unwrap_or(words.len());
        crate::setups::servers::succeeds(
            &self.cluster,
            0,
            &[&words[..flags], &["-token", &self.root], &words[flags..]].concat(),
        )
    }

    /// The secret of a new token with a new policy.
    async fn holder(&self, name: &str, rules: &str, ttl: &str) -> String {
        self.put(&format!("/v1/acl/policy/{name}"), json!({ "Name": name, "Rules": rules })).await;
        let secret = self
            .run(&format!("acl token create -policy {name} -ttl={ttl} -t {{{{.SecretID}}}}"))
            .trim()
            .to_owned();
        self.canaries.borrow_mut().push(secret.clone());
        secret
    }

    /// A field of the allocation.
    fn id(&self, field: &str) -> &str {
        self.alloc[field].as_str().unwrap()
    }

    fn task_dir(&self, alloc: &Value) -> std::path::PathBuf {
        self.cluster.data_dir(CLIENT).join("alloc").join(alloc["ID"].as_str().unwrap()).join("main")
    }

    fn logged(&self, part: &str) -> bool {
        (0..SERVERS).any(|server| self.cluster.log(server).contains(part))
    }
}
