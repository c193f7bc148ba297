//! Key rotation, backups, the bootstrap's reset and a lost leader. No secret may reach a file on the way.

use std::fs;
use std::io::Read;
use std::path::Path;

use serde_json::json;

use super::{ACL, CLIENT, SERVERS, World};

pub(super) async fn keys_backups_and_canaries(world: &World) {
    let (root, dir) = (&world.root, world.cluster.dir());
    let one_time = world.put("/v1/acl/token/onetime", json!({})).await["OneTimeToken"].take();
    world.canaries.borrow_mut().push(one_time["OneTimeSecretID"].as_str().unwrap().to_owned());
    let exchange = |agent| world.ask(agent, "", "PUT /v1/acl/token/onetime/exchange", &one_time);
    let exchanges = futures::future::join_all((0..=CLIENT).map(exchange)).await;
    assert_eq!(exchanges.iter().filter(|(_, body)| body.contains(root)).count(), 1, "{exchanges:?}");

    let secrets = world.cluster.data_dir(CLIENT + 1).join(format!("alloc/{}/main/secrets", world.id("ID")));
    let identity = fs::read_to_string(secrets.join("nomad_token")).unwrap();
    world.answers(0, &identity, "GET /v1/services", 200, "").await;
    let old_keys = world.cluster.get(0, "/v1/operator/keyring/keys").await.unwrap();
    world.put("/v1/operator/keyring/rotate?full=true", json!({})).await;
    for key in old_keys.as_array().unwrap() {
        world
            .answers(
                0,
                root,
                &format!("DELETE /v1/operator/keyring/key/{}", key["KeyID"].as_str().unwrap()),
                200,
                "",
            )
            .await;
    }
    world.answers(0, &identity, "GET /v1/services", 403, "").await;
    assert!(world.logged("not in this cluster's keyring"));
    let by_accessor = format!("GET /v1/acl/token/{}", one_time["AccessorID"].as_str().unwrap());
    world.answers(1, root, &by_accessor, 200, root).await;

    let snapshot =
        world.open(0, root, "GET /v1/operator/snapshot", &json!({})).await.unwrap().bytes().await.unwrap();
    let file = dir.join("backup");
    fs::write(&file, snapshot).unwrap();
    let mut events =
        world.open(0, root, "GET /v1/event/stream?topic=ACLToken&index=1", &json!({})).await.unwrap();
    let mut seen = Vec::new();
    while !String::from_utf8_lossy(&seen).contains("ACLTokenDeleted") {
        seen.extend(events.chunk().await.unwrap().unwrap());
    }
    fs::write(dir.join("events"), seen).unwrap();
    world.run(&format!("operator debug -duration 1s -interval 1s -output {}", dir.join("debug").display()));
    let pattern = |texts: &[String]| regex::bytes::Regex::new(&texts.join("|")).unwrap();
    let with_accessor =
        files_with(dir, &pattern(&[one_time["AccessorID"].as_str().unwrap().to_owned()])).join(" ");
    assert!(
        ["/wal/", "/audit", "backup", "events"].iter().all(|file| with_accessor.contains(file)),
        "unreadable: {with_accessor}"
    );
    assert_eq!(files_with(dir, &pattern(&world.canaries.borrow())), [""; 0]);

    // This backup has no root keys.
    let mut fresh = crate::setups::servers::servers(1).await;
    tests::eventually::eventually("a restore without the variables", async || {
        let done = crate::setups::servers::drover(
            &fresh,
            0,
            &["operator", "snapshot", "restore", file.to_str().unwrap()],
        );
        (done.status.code() == Some(2)).then_some(()).ok_or_else(|| format!("{done:?}"))
    })
    .await;
    fresh.restart_with(0, ACL).await.unwrap();
    let fresh = World {
        cluster: fresh,
        http: world.http.clone(),
        root: root.clone(),
        alloc: json!({}),
        canaries: Default::default(),
    };
    fresh.answers(0, root, &by_accessor, 200, r#""SecretID":"""#).await;
    fresh.answers(0, "", "PUT /v1/acl/bootstrap", 400, "already done").await;
    let one_time = fresh.put("/v1/acl/token/onetime", json!({})).await["OneTimeToken"].take();
    assert_eq!(fresh.put("/v1/acl/token/onetime/exchange", one_time).await["Token"]["SecretID"], **root);
}

pub(super) async fn reset_and_loss_of_the_leader(world: &mut World) {
    let refusal = world.answers(0, "", "PUT /v1/acl/bootstrap", 400, "reset index").await;
    for server in 0..SERVERS {
        let index = refusal.trim_matches(|letter: char| !letter.is_ascii_digit());
        fs::write(world.cluster.data_dir(server).join("server/acl-bootstrap-reset"), format!("{index}\r\n"))
            .unwrap();
    }
    assert!(world.run("acl bootstrap").contains("Bootstrap Token"));
    world.answers(0, "", "PUT /v1/acl/bootstrap", 400, "Invalid bootstrap reset index").await;

    world.answers(CLIENT, &world.root, "GET /v1/client/stats", 200, "").await;
    let events = world.open(0, &world.root, "GET /v1/event/stream", &json!({})).await.unwrap();
    (1..=CLIENT).for_each(|agent| world.cluster.kill(agent).unwrap());
    events.bytes().await.unwrap();
    world.answers(0, &world.root, "GET /v1/jobs?stale", 500, "No cluster leader").await;
    world.cluster.kill(0).unwrap();
    world.cluster.spawn(CLIENT).unwrap();
    world.answers(CLIENT, "", "GET /v1/client/stats", 500, "No cluster leader").await;
}

/// The files under `path` that hold the pattern, plainly or in gzip.
fn files_with(path: &Path, pattern: &regex::bytes::Regex) -> Vec<String> {
    if path.is_dir() && !path.is_symlink() {
        return fs::read_dir(path)
            .into_iter()
            .flatten()
            .flatten()
            .flat_map(|entry| files_with(&entry.path(), pattern))
            .collect();
    }
    let (bytes, mut unpacked) =
        (if path.is_file() { fs::read(path).unwrap_or_default() } else { Vec::new() }, Vec::new());
    let packed = flate2::read::GzDecoder::new(&bytes[..]).read_to_end(&mut unpacked).is_ok();
    Vec::from_iter(
        pattern.is_match(if packed { &unpacked } else { &bytes }).then(|| path.display().to_string()),
    )
}
