//! A cluster with ACLs, the CSI plugin, the marked team, and the namespace `blue` of another team.

use std::time::Duration;

use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup};
use tests::csi::Storage;
use tests::eventually::TIMEOUT;

use super::markers::Markers;
use super::objects::{self, Object};
use crate::setups::tasks;
use tests::bin;

/// A stream has no end, so it is read until it has been silent for this long.
const SILENCE: Duration = Duration::from_millis(60);

pub(super) struct World {
    pub(super) cluster: Cluster,
    pub(super) storage: Storage,
    pub(super) document: Value,
    pub(super) markers: Markers,
    /// The marked team's namespace, and its name.
    pub(super) namespace: Value,
    pub(super) team: String,
    pub(super) objects: Vec<Object>,
    pub(super) root: String,
    http: reqwest::Client,
}

impl World {
    pub(super) async fn start() -> World {
        let server_lines = "autoscaling { enabled = true }\nevent_buffer_size = 1000\n".to_owned();
        let setup = Setup { server_lines, ..Setup::default() };
        let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
        cluster.restart_with(0, "acl { enabled = true }").await.unwrap();
        let root = cluster.bootstrap_acls().await.unwrap();
        cluster.add_client("").unwrap();
        let storage = Storage::new(cluster.dir(), env!("CARGO_BIN_EXE_csi-plugin").as_ref()).unwrap();
        cluster.put(0, "/v1/jobs", &storage.plugin_job("dirs", "monolith")).await.unwrap();
        let (document, mut markers) = (cluster.get(0, "/v1/openapi.json").await.unwrap(), Markers::default());
        let namespace = objects::namespace(&mut markers, &document);
        let mut objects = objects::storage(&mut markers, &document);
        objects.extend(objects::full_jobs(&mut markers, &document));
        objects.extend(objects::active_jobs(&mut markers));
        // The plugin's error repeats all that it was sent.
        storage.set_fault("Stage", &markers.of("volume.Name"), "fail 14").unwrap();
        let (team, http) = (markers.of("namespace.Name"), reqwest::Client::new());
        let world = World { cluster, storage, document, markers, namespace, team, objects, root, http };
        world.populate().await;
        world
    }

    async fn populate(&self) {
        tasks::until(&self.cluster, "/v1/plugin/csi/dirs", |found| found["NodesHealthy"] == 1).await;
        self.put("/v1/quota/web", &json!({ "Name": "web" })).await;
        self.put("/v1/namespace", &self.namespace).await;
        self.put("/v1/namespace", &json!({ "Name": "blue", "Quota": "" })).await;
        self.set_policies("hard-mandatory").await;
        for (path, body) in &self.objects {
            self.put(path, body).await;
        }
        for (path, sign) in
            [("job/scaled/scale", "Result: false"), ("allocations", "says no"), ("services", "Tags")]
        {
            let path = format!("/v1/{path}?namespace={}", self.team);
            tasks::until(&self.cluster, &path, |found| found.to_string().contains(sign)).await;
        }
        self.set_policies("advisory").await;
    }

    /// Policies that only a management token passes, and that tell all they see.
    pub(super) async fn set_policies(&self, level: &str) {
        for (scope, name) in
            [("submit-job", "job"), ("submit-csi-volume", "volume"), ("submit-host-volume", "volume")]
        {
            let text = format!(
                "main = rule when (nomad_acl_token.type else \"\") is not \"management\" {{
                   [{name}.meta, print({name}, existing_{name}, namespace)]
                 }}"
            );
            let policy = json!({ "Name": scope, "Scope": scope, "EnforcementLevel": level, "Policy": text });
            self.put(&format!("/v1/sentinel/policy/{scope}"), &policy).await;
        }
    }

    /// Writes in the team's namespace with the management token.
    pub(super) async fn put(&self, path: &str, body: &Value) -> Value {
        let answer = self.cluster.put(0, &format!("{path}?namespace={}", self.team), body).await;
        answer.unwrap_or_else(|error| panic!("{path}: {error}"))
    }

    /// The secret of a new token with these rules.
    pub(super) async fn token(&self, rules: &str) -> String {
        let name = runtime::Mint::random().id();
        self.put(&format!("/v1/acl/policy/{name}"), &json!({ "Name": name, "Rules": rules })).await;
        let token = self.put("/v1/acl/token", &json!({ "Type": "client", "Policies": [name] })).await;
        token["SecretID"].as_str().unwrap().to_owned()
    }

    /// Sends `METHOD path`. Returns the status, and the headers with the body.
    pub(super) async fn ask(&self, token: &str, line: &str, body: &Value) -> (u16, String) {
        let (method, path) = line.split_once(' ').unwrap();
        let request = self.http.request(method.parse().unwrap(), self.cluster.address(0) + path);
        let request = if body.is_null() { request } else { request.json(body) };
        let mut answer = request.header("x-nomad-token", token).timeout(TIMEOUT).send().await.unwrap();
        let mut text = format!("{:?}\n", answer.headers()).into_bytes();
        let patience = if answer.content_length().is_some() { TIMEOUT } else { SILENCE };
        while let Ok(Ok(Some(part))) = tokio::time::timeout(patience, answer.chunk()).await {
            text.extend_from_slice(&part);
        }
        (answer.status().as_u16(), String::from_utf8_lossy(&text).into_owned())
    }
}
