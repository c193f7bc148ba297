//! Queries that wait for a change.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use app::options::Options;
use app::requests::message::Request;
use bytes::Bytes;
use http::{HeaderMap, Method};
use server::http::HttpApp;
use server::http::blocking::{Found, read};
use state::{Command, Table};

/// A single-server cluster without listeners.
pub(crate) async fn leader(dir: &Path) -> Arc<HttpApp> {
    let raft = raft::Options {
        data_dir: dir.to_path_buf(),
        name: "one".to_owned(),
        rpc_advertise: "127.0.0.1:1".to_owned(),
        bootstrap_expect: 1,
        durable: false,
        // No tenure runs here, so writes must not wait for the level to rise.
        feature_level: model::FeatureLevel::FIRST,
        ..raft::Options::default()
    };
    let options = Options {
        consul: Default::default(),
        consul_search: Default::default(),
        separate_namespaces: false,
        vault: Default::default(),
        acl: Default::default(),
        authoritative_region: String::new(),
        oidc_issuer: String::new(),
        token_gc_ns: 0,
        serf_port: 0,
        snapshot_key_file: None,
        await_restore: false,
        snapshot_schedule: None,
        notifications: None,
        autoscaling: Default::default(),
        limits: app::Limits::default(),
        scheduler: model::SchedulerConfiguration::initial(),
        machine_dir: None,
        keystore_dir: dir.join("keys"),
        heartbeats: controllers::heartbeat::HeartbeatTimes {
            ttl_ms: 3_000,
            grace_ms: 7_000,
            failover_ms: 30_000,
        },
        gc: controllers::gc::Thresholds::now(),
        gc_interval_ms: 60_000,
        autopilot: model::AutopilotConfiguration::initial(),
        root_keys: server::KeyTimes { rotation_ns: i64::MAX, gc_ns: 0, gc_interval_ms: 60_000 },
        workers: 1,
        rpc_connections: Default::default(),
        introduction: Default::default(),
        prometheus: false,
        public_job_metrics: false,
        http_headers: Vec::new(),
        ui: config::Ui::default(),
        config_json: serde_json::Value::Null,
        local_agent: None,
        raft: raft.clone(),
    };
    let app = HttpApp::new(app::App::new(options, raft::start(raft).await.unwrap()), Default::default());
    app.leadership.clone().wait_for(|now| now.is_leader).await.unwrap();
    app.propose(Command::Noop).await.unwrap();
    app
}

#[tokio::test]
async fn a_waiting_query_holds_no_state() {
    let dir = tempfile::tempdir().unwrap();
    let app = leader(dir.path()).await;
    let before = Arc::downgrade(&app.state());
    let target = format!("/v1/jobs?wait=1m&index={}", app.state().index());
    let request = Request::new(Method::GET, &target, HeaderMap::new(), Bytes::new(), 0);
    let queried = tokio::sync::Notify::new();
    let waiting = read(&app, &request, &[Table::Jobs], |_, _| {
        queried.notify_one();
        Found::new(())
    });
    let gone = async {
        queried.notified().await;
        app.propose(Command::Noop).await.unwrap();
        while before.strong_count() > 0 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::select! {
        answered = waiting => panic!("nothing has changed, but {:?}", answered.map(|answer| answer.status)),
        gone = tokio::time::timeout(eventually::TIMEOUT, gone) => gone.expect("the state is released"),
    }
    app.raft.shutdown().await;
}
