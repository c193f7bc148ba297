//! Migration of ephemeral disks to replacement allocations.

use serde_json::json;
use tests::eventually::eventually;
use tests::job::raw_exec;

use crate::setups::cluster::{allocs, cluster};

#[tokio::test]
async fn a_disk_moves_to_another_node() {
    let cluster = cluster(1, 2).await;
    let script = "cd $NOMAD_ALLOC_DIR/data; test -e note || echo $NOMAD_ALLOC_ID > note; exec sleep 600";
    let mut job = raw_exec("keeps", "service", 1, "/bin/sh", &["-c", script]);
    let group = &mut job["Job"]["TaskGroups"][0];
    group["EphemeralDisk"] = json!({ "Migrate": true, "SizeMB": 10 });
    cluster.put(0, "/v1/jobs", &job).await.unwrap();
    let first = allocs(&cluster, "keeps", "running", 1).await.remove(0);
    let (id, node) = (first["ID"].as_str().unwrap(), first["NodeID"].as_str().unwrap());
    let path = |id: &str| format!("/v1/client/fs/cat/{id}?path=alloc/data/note");
    let note = async |id: &str| {
        let url = format!("{}{}", cluster.address(0), path(id));
        reqwest::get(url).await.unwrap().text().await.unwrap()
    };
    eventually("the note", || async {
        let note = note(id).await;
        if note.trim() == id { Ok(()) } else { Err(note) }
    })
    .await;

    let drain = json!({ "DrainSpec": { "Deadline": -1 } });
    cluster.put(0, &format!("/v1/node/{node}/drain"), &drain).await.unwrap();
    allocs(&cluster, "keeps", "complete", 1).await;
    let second = allocs(&cluster, "keeps", "running", 1).await.remove(0);
    assert_ne!(second["NodeID"], first["NodeID"]);
    assert_eq!(note(second["ID"].as_str().unwrap()).await.trim(), id);
    let events = second["TaskStates"].as_object().unwrap().values().next().unwrap()["Events"].clone();
    assert!(events.to_string().contains("was fetched from node"), "{events}");
}
