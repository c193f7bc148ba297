//! Servers whose configuration names no other are joined by a command.

use tests::cluster::Cluster;

use crate::setups::servers::{attempt, succeeds_eventually, voters};
use tests::bin;

#[tokio::test]
async fn server_join_forms_a_cluster() {
    let mut cluster = Cluster::prepare(bin(), &std::env::temp_dir(), 3).unwrap();
    for server in 0..3 {
        let path = cluster.dir().join(format!("server{server}.hcl"));
        let config = std::fs::read_to_string(&path).unwrap();
        std::fs::write(path, config.replace("retry_join", "# retry_join")).unwrap();
    }
    let addresses = cluster.reached_at();
    cluster.spawn(0).unwrap();
    crate::setups::tasks::until(&cluster, "/v1/agent/members", |all| {
        all["Members"][0]["Name"] == "server0.global"
    })
    .await;
    assert!(
        attempt(&cluster, 0, &["server", "join", &addresses[1]]).unwrap_err().contains("no server answers")
    );
    for server in [1, 2] {
        cluster.spawn(server).unwrap();
        succeeds_eventually(&cluster, server, &["server", "join", &addresses[0]]).await;
    }
    voters(&cluster, &[0, 1, 2]).await;
}
