//! A server with ACLs, many allocations, a job with many groups, and a real node whose task has a long log.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::raw_exec;
use tests::swarm::{Options, Swarm};

/// The numbers of the two agents.
pub(super) const SERVER: usize = 0;
pub(super) const CLIENT: usize = 1;
pub(super) const LOG_BYTES: usize = 20_000_000;
const READS_ALL: &str = r#"
namespace "*" {
  policy       = "read"
  capabilities = ["read-logs", "read-fs"]
}
node { policy = "read" }
agent { policy = "read" }
operator { policy = "read" }
"#;

#[derive(Clone, Copy)]
pub(super) struct Size {
    pub(super) allocs: usize,
    /// Of the job `wide`.
    pub(super) groups: usize,
    pub(super) budget_mb: usize,
    pub(super) client_budget_mb: usize,
}

impl Size {
    pub(super) const SMALL: Size = Size { allocs: 500, groups: 50, budget_mb: 64, client_budget_mb: 64 };
    /// The budget is the default of a server with 512 MiB.
    pub(super) const FULL: Size =
        Size { allocs: 20_000, groups: 2_500, budget_mb: 128, client_budget_mb: 64 };
}

pub(super) struct Large {
    pub(super) cluster: Cluster,
    /// The secrets. The teams `a`, `b` and `c` write in their namespaces and read in all. All jobs are in `a`.
    pub(super) tokens: BTreeMap<&'static str, String>,
    /// The allocation with the log.
    pub(super) writer: String,
    /// A simulated node.
    pub(super) node: String,
    client: reqwest::Client,
    _swarm: Swarm,
}

/// A job for the simulated nodes.
pub(super) fn wide_job(id: &str, kind: &str, groups: usize) -> Value {
    let mut body = raw_exec(id, kind, 1, "/bin/true", &[]);
    let group = |number| {
        let mut group = body["Job"]["TaskGroups"][0].clone();
        group["Name"] = json!(format!("g{number}"));
        group
    };
    body["Job"]["TaskGroups"] = (0..groups).map(group).collect();
    body["Job"]["Datacenters"] = json!([if kind == "batch" { "nowhere" } else { "simulated" }]);
    body
}

impl Large {
    pub(super) async fn start(size: Size) -> Large {
        Large::of_program(tests::bin(), size).await
    }

    pub(super) async fn of_program(program: &Path, size: Size) -> Large {
        let mut cluster = Cluster::start(program, &std::env::temp_dir(), 1, 1).await.unwrap();
        let limits = |budget_mb| {
            format!(
                "limits {{\nhttp_max_conns_per_client = 0\nhttp_write_timeout = \"5m\"\nhttp_answer_memory_mb = {budget_mb}\n}}"
            )
        };
        let lines = format!(
            "acl {{\nenabled = true\n}}\ntelemetry {{ prometheus_metrics = true }}\n{}",
            limits(size.budget_mb)
        );
        cluster.restart_with(0, &lines).await.unwrap();
        cluster.restart_with(CLIENT, &limits(size.client_budget_mb)).await.unwrap();
        let tokens = tokens(&mut cluster).await;
        let (servers, agents) =
            (vec![cluster.rpc_listens(0).to_string()], 1 + (size.allocs + size.groups) / 150);
        let adjust = |_, node: &mut model::Node| node.datacenter = "simulated".into();
        let swarm =
            Swarm::begin(Options { servers, agents, adjust, task_events: true, ..Options::default() });
        cluster.await_ready_nodes(agents + 1).await.unwrap();
        let mut many = wide_job("many", "service", 1);
        many["Job"]["TaskGroups"][0]["Count"] = json!(size.allocs);
        let script = format!("yes | head -c {LOG_BYTES}; exec sleep 3600");
        let mut writer = raw_exec("writer", "service", 1, "/bin/sh", &["-c", &script]);
        let group = &mut writer["Job"]["TaskGroups"][0];
        (group["EphemeralDisk"], group["Tasks"][0]["Resources"]) = (Value::Null, Value::Null);
        group["Tasks"][0]["LogConfig"]["MaxFileSizeMB"] = json!(50);
        for job in [many, wide_job("wide", "service", size.groups), writer] {
            cluster.put(0, "/v1/jobs?namespace=a", &job).await.unwrap();
        }
        let started = || swarm.observations().counters.acknowledged.load(Ordering::Relaxed) as usize;
        eventually("all allocations", async || started() >= size.allocs + size.groups).await;
        let allocs =
            cluster.until(0, "/v1/job/writer/allocations?namespace=a", |allocs| allocs[0].is_object()).await;
        let writer = allocs[0]["ID"].as_str().unwrap().to_owned();
        let log = format!("/v1/client/fs/stat/{writer}?path=alloc/logs/main.stdout.0");
        cluster.until(0, &log, |file| file["Size"] == LOG_BYTES).await;
        Large {
            cluster,
            tokens,
            writer,
            node: swarm.node(0).text(),
            client: reqwest::Client::new(),
            _swarm: swarm,
        }
    }

    pub(super) fn request(&self, caller: &str, path: &str) -> reqwest::RequestBuilder {
        self.client.get(self.cluster.address(0) + path).header("x-nomad-token", &self.tokens[caller])
    }

    pub(super) async fn put(&self, caller: &str, path: &str, body: &Value) -> (u16, String) {
        let request =
            self.client.put(self.cluster.address(0) + path).header("x-nomad-token", &self.tokens[caller]);
        let answer = request.json(body).send().await.unwrap();
        (answer.status().as_u16(), answer.text().await.unwrap())
    }

    /// Adds 100 intentions that match every name, and variables for Consul's keys.
    pub(super) async fn fill_the_catalog(&self, size: Size) {
        let source = |number| json!({ "Name": format!("s{number}"), "Action": "deny", "Description": "x".repeat(2_200) });
        let entry = json!({ "Kind": "service-intentions", "Name": "*", "Sources": Vec::from_iter((0..100).map(source)) });
        assert_eq!(self.put("management", "/v1/consul/v1/config", &entry).await, (200, "true".to_owned()));
        let variable = json!({ "Items": { "text": "x".repeat(60_000) } });
        for number in 0..size.allocs / 200 {
            assert_eq!(
                self.put("management", &format!("/v1/var/v{number}?namespace=a"), &variable).await.0,
                200
            );
        }
    }

    /// Not a number while the scrape is refused.
    pub(super) async fn metric(&self, name: &str) -> f64 {
        let answer = self.request("management", "/v1/metrics?format=prometheus").send().await.unwrap();
        let text = answer.text().await.unwrap();
        let line = text.lines().find(|line| line.starts_with(name));
        line.and_then(|line| line.rsplit(' ').next()?.parse().ok()).unwrap_or(f64::NAN)
    }

    pub(super) async fn await_no_answers(&self) {
        eventually("a free budget", async || self.metric("nomad_http_answers_memory_used").await == 0.0)
            .await;
    }
}

async fn tokens(cluster: &mut Cluster) -> BTreeMap<&'static str, String> {
    let mut tokens = BTreeMap::from([
        ("management", cluster.bootstrap_acls().await.unwrap()),
        ("stranger", String::new()),
    ]);
    cluster.put(0, "/v1/namespace/a", &json!({ "Name": "a" })).await.unwrap();
    let teams = ["a", "b", "c"]
        .map(|name| (name, format!("namespace \"{name}\" {{ policy = \"write\" }}{READS_ALL}")));
    let operators = [("operator", r#"policy = "write""#), ("backup", r#"capabilities = ["snapshot-save"]"#)];
    for (name, rules) in
        teams.into_iter().chain(operators.map(|(name, rule)| (name, format!("operator {{ {rule} }}"))))
    {
        cluster
            .put(0, &format!("/v1/acl/policy/{name}"), &json!({ "Name": name, "Rules": rules }))
            .await
            .unwrap();
        let token =
            cluster.put(0, "/v1/acl/token", &json!({ "Type": "client", "Policies": [name] })).await.unwrap();
        tokens.insert(name, token["SecretID"].as_str().unwrap().to_owned());
    }
    tokens
}
