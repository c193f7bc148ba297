//! A service that the import moves starts on the machine that has its data. A second Drover stands for Nomad.

use crate::setups::job_file::{block, service, update};
use crate::setups::seen::text;
use crate::setups::site::Site;

async fn add_node_with_volume(site: &mut Site) {
    site.add_node(&block("host_volume \"v\"", &format!("path = {:?}", site.cluster.dir()))).await;
}

async fn node_of_database(site: &Site) -> String {
    let id = site.see("db").await.live()[0].id.clone();
    text(&site.get(&format!("/v1/allocation/{id}")).await["NodeName"])
}

#[tokio::test]
async fn a_service_moves_and_returns_to_the_machine_with_its_data() {
    let (mut old, mut new) = tokio::join!(Site::start(0), Site::start(0));
    tokio::join!(add_node_with_volume(&mut old), add_node_with_volume(&mut new));
    let db = service("db")
        .with(update("max_parallel = 1"))
        .with(block("volume \"v\"", r#"type = "host", source = "v""#))
        .with(block("affinity", r#"attribute = "${node.unique.name}", value = "client2", weight = 100"#));
    old.deploy(&db).await;
    tokio::join!(add_node_with_volume(&mut old), add_node_with_volume(&mut new));
    let import = format!("import -from {}", old.cluster.address(0));
    new.prints(&import, 0, "").await;

    new.prints("node eligibility -disable client1", 0, "").await;
    new.prints(&format!("{import} -move db"), 1, "would stay behind").await;
    assert_eq!(old.see("db").await.allocs.len(), 1);
    new.prints("node eligibility -enable client1", 0, "").await;
    for (direction, site) in [("-move", &new), ("-back", &old)] {
        new.prints(&format!("{import} {direction} db"), 0, "").await;
        assert_eq!(node_of_database(site).await, "client1");
        assert!(!site.get("/v1/job/db").await.to_string().contains("client1"), "the constraint is gone");
    }
}
