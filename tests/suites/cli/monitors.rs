//! Commands that watch something go on when their server restarts.

use std::fs::File;

use tests::cluster::Cluster;

use crate::setups::agent::{drover, eventually, job};

#[tokio::test]
async fn monitors_outlive_the_only_server() {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(tests::bin(), dir.path(), 1, 0).await.unwrap();
    std::fs::write(dir.path().join("web"), job("web", "service", "true", "")).unwrap();
    let start = |words: &[&str]| {
        let log = File::create(dir.path().join(words[0])).unwrap();
        let mut command = tokio::process::Command::from(drover(dir.path()));
        command.args(words).env("NOMAD_ADDR", cluster.address(0)).current_dir(dir.path());
        command.stderr(log.try_clone().unwrap()).stdout(log).kill_on_drop(true).spawn().unwrap()
    };
    let printed = |name: &str| std::fs::read_to_string(dir.path().join(name)).unwrap();
    // An idle server logs only once a minute.
    let address = format!("-address={}", cluster.address(0));
    let logged_lines = || {
        drover(dir.path())
            .args(["operator", "api", &address, "-X", "PUT", "/v1/agent/reload"])
            .output()
            .unwrap();
        printed("monitor").lines().count()
    };
    let _monitors = [start(&["monitor", "-log-level=TRACE"]), start(&["run", "web"])];
    // Without a node, the deployment waits.
    eventually("both monitors", || printed("run").contains("Deployment is running") && logged_lines() > 0);

    cluster.kill(0).unwrap();
    for name in ["run", "monitor"] {
        eventually("the notice", || printed(name).contains("trying again"));
    }
    let lines = printed("monitor").lines().count();
    cluster.spawn(0).unwrap();
    cluster.leader().await.unwrap();
    eventually("the new log", || logged_lines() > lines);
    cluster.delete(0, "/v1/job/web").await.unwrap();
    eventually("the end of the deployment", || printed("run").contains("cancelled"));
}
