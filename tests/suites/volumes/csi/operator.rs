//! What an operator sees of volumes and can do to them: commands, pages, events, search, rights and policies.

use std::fs;

use serde_json::{Value, json};
use tests::csi;
use tests::eventually::eventually;

use super::site::{ONE_WRITER, SIGN, Site};
use crate::setups::servers::attempt;

const INTERNAL: &str = "fail 13";
const NOT_FOUND: &str = "fail 5";

/// The command's output with single spaces.
fn run(site: &Site, line: &str) -> Result<String, String> {
    let plain = |text: String| text.split_whitespace().collect::<Vec<_>>().join(" ");
    attempt(&site.cluster, 1, &line.split(' ').collect::<Vec<_>>()).map(plain).map_err(plain)
}

#[track_caller]
fn says(site: &Site, line: &str, wanted: &str) {
    let said = run(site, line).unwrap();
    assert!(said.contains(wanted), "`{line}` lacks {wanted:?}: {said}");
}

#[track_caller]
fn refuses(site: &Site, line: &str, wanted: &str) {
    let said = run(site, line).unwrap_err();
    assert!(said.contains(wanted), "`{line}` lacks {wanted:?}: {said}");
}

async fn shows(site: &Site, path: &str, wanted: &str) {
    eventually(&format!("{wanted:?} at {path}"), async || {
        let answer = site.cluster.client().get(site.cluster.address(0) + path).send().await.unwrap();
        let text = answer.text().await.unwrap();
        if text.contains(wanted) { Ok(()) } else { Err(text) }
    })
    .await;
}

pub(super) async fn commands_manage_a_volume(site: &Site) {
    let file = site.cluster.dir().join("typed.hcl").display().to_string();
    run(site, &format!("volume init -type csi {file}")).unwrap();
    let text =
        fs::read_to_string(&file).unwrap().replace("my-plugin", "dirs").replace("= \"data\"", "= \"typed\"");
    fs::write(&file, text + "secrets { key = \"hush\" }\n").unwrap();
    says(site, &format!("volume create {file}"), "with ID typed");
    says(site, "volume status", "typed typed default dirs true <none>");
    says(site, "volume status typ", "Capacity = 10 GiB Schedulable = true");
    assert!(!run(site, "volume status -json typed").unwrap().contains("hush"));
    says(site, "plugin status", "1/1 1/1");
    says(site, "plugin status -verbose di", "CONTROLLER_ATTACH_DETACH");
    says(site, "volume snapshot create typed one", "Snapshot ID Volume ID");
    says(site, "volume snapshot list", "one");
    let search = json!({ "Prefix": "ty", "Context": "volumes" });
    assert_eq!(
        site.cluster.put(0, "/v1/search", &search).await.unwrap()["Matches"]["volumes"],
        json!(["typed"])
    );
    shows(site, "/v1/volumes?type=csi&filter=PluginID==dirs", "\"typed\"").await;
    listed_as_documented(site).await;
    shows(site, "/ui/storage", "/ui/storage/volumes/csi/typed@default").await;
    shows(site, "/ui/storage/volumes/csi/typed@default", ONE_WRITER).await;
    shows(site, "/ui/storage/plugins/dirs", "1 of 1 healthy").await;
    refuses(site, "volume delete typ", "give the whole ID");
    says(site, "volume delete typed", "Successfully deleted");
    assert!(!site.storage.data("typed").exists());

    let path = site.cluster.address(0) + "/v1/event/stream?index=1&topic=CSIVolume:typed&topic=CSIPlugin";
    let (mut stream, mut seen) = (site.cluster.client().get(path).send().await.unwrap(), String::new());
    while !seen.contains("CSIVolumeDeregistered") {
        seen += &String::from_utf8_lossy(&stream.chunk().await.unwrap().unwrap());
    }
    assert!(
        seen.contains("CSIVolumeRegistered") && seen.contains("\"CSIPlugin\"") && !seen.contains("hush"),
        "{seen}"
    );
}

pub(super) async fn a_wait_shows_everywhere_and_can_be_ended(site: &Site) {
    let reason = "NodeStageVolume: INTERNAL: the storage says no";
    site.fault("Stage", "stuck", INTERNAL);
    site.create_and_use("stuck").await;
    shows(site, "/v1/volume/csi/stuck", reason).await;
    says(site, "volume status stuck", reason);
    says(site, "job explain stuck", reason);
    shows(site, "/ui/jobs", reason).await;
    shows(site, "/ui/storage", reason).await;
    site.fault("Stage", "stuck", "");
    let alloc = site.signed("stuck", "stuck", 1).await;
    shows(site, "/ui/storage", r#"<div><a href="/ui/jobs/stuck"#).await;
    says(
        site,
        &format!("alloc status {}", alloc["ID"].as_str().unwrap()),
        "CSI Volumes: ID Read Only v false",
    );
    for line in ["volume delete -y stuck", "volume deregister -force stuck", "volume detach stuck client1"] {
        refuses(site, line, "volume in use");
    }

    site.fault("Unpublish", "stuck", INTERNAL);
    site.fault("Detach", "stuck", NOT_FOUND);
    site.stop("stuck").await;
    shows(site, "/v1/volume/csi/stuck", "NodeUnpublishVolume").await;
    says(site, "volume detach stuck client1", "is not attached");
    assert_eq!(site.mounts("stuck"), Vec::<String>::new());
    // The plugin is asked although the servers have no attachment any more.
    site.fault("Detach", "stuck", "");
    says(site, "volume detach stuck client1", "is not attached");
    assert!(!site.storage.is_attached("stuck"));
    says(site, "volume deregister stuck", "Successfully deregistered");
    assert!(site.storage.data("stuck").exists());
}

pub(super) async fn a_failing_detach_needs_attention(site: &Site) {
    site.create_and_use("owed").await;
    site.signed("owed", "owed", 1).await;
    site.fault("Detach", "owed", INTERNAL);
    site.stop("owed").await;
    shows(site, "/ui/jobs", "is not detached from").await;
    eventually("the leader's metric", async || {
        let metrics = site.cluster.get(site.cluster.leader().await.ok()?, "/v1/metrics").await.ok()?;
        metrics.to_string().contains("nomad.attention.volume").then_some(())
    })
    .await;
    refuses(site, "volume deregister owed", "ControllerUnpublishVolume: INTERNAL: the storage says no");
    says(site, "volume deregister -force owed", "Successfully deregistered");
}

pub(super) async fn a_deletion_that_may_have_begun_is_not_forgotten(site: &Site) {
    let volume = csi::volume("doomed", "dirs", ONE_WRITER);
    site.create(&volume).await;
    site.fault("Delete", "doomed", "fail 7");
    refuses(site, "volume delete -y doomed", "PERMISSION_DENIED");
    site.create(&volume).await;

    site.fault("Delete", "doomed", "stall");
    let again = async {
        site.called("doomed", "Delete", "stall", 1).await;
        let body = json!({ "Volumes": [volume] });
        let refused =
            site.cluster.put(0, "/v1/volume/csi/doomed/create", &body).await.unwrap_err().to_string();
        assert!(refused.contains("is being deleted"), "{refused}");
        site.fault("Delete", "doomed", "");
    };
    tokio::join!(site.cluster.delete(0, "/v1/volume/csi/doomed/delete"), again).0.unwrap();

    site.create(&volume).await;
    site.fault("Delete", "doomed", NOT_FOUND);
    refuses(site, "volume delete -y doomed", "its data may be gone");
    says(site, "volume status doomed", "It is being deleted");
    site.fault("Delete", "doomed", "");
    says(site, "volume delete -y doomed", "Successfully deleted");
}

pub(super) async fn a_volume_in_use_is_neither_purged_nor_expanded_offline(site: &Site) {
    site.create_and_use("busy").await;
    let alloc = site.signed("busy", "busy", 1).await;
    let purge = format!("/v1/node/{}/purge", alloc["NodeID"].as_str().unwrap());
    let refused = site.cluster.put(0, &purge, &json!({})).await.unwrap_err().to_string();
    assert!(refused.contains("has the volume busy attached"), "{refused}");

    let mut larger = csi::volume("busy", "dirs", ONE_WRITER);
    larger["RequestedCapacityMin"] = json!(1 << 20);
    site.fault("NodeExpand", "busy", INTERNAL);
    site.create(&larger).await;
    shows(site, "/v1/volume/csi/busy", "NodeExpandVolume: INTERNAL").await;
    says(site, "job explain busy", "NodeExpandVolume: INTERNAL");
    site.fault("NodeExpand", "busy", "");
    site.until("/v1/volume/csi/busy", |volume| volume["Waits"][0].is_null()).await;

    site.fault("Offline", "client1", "only");
    site.kill_plugin(1);
    let bytes = std::cell::Cell::new(2 << 20);
    eventually("the refusal of an expansion", async || {
        let mut larger = larger.clone();
        larger["RequestedCapacityMin"] = json!(bytes.replace(bytes.get() + 1));
        let answer = site.cluster.put(0, "/v1/volume/csi/busy/create", &json!({ "Volumes": [larger] })).await;
        answer.err().filter(|error| error.to_string().contains("only volumes that are not in use"))
    })
    .await;
    site.stop("busy").await;
    site.released("busy").await;
}

pub(super) async fn rights_and_policies_apply(site: &mut Site) {
    site.cluster.restart_with(0, "acl { enabled = true }").await.unwrap();
    site.cluster.bootstrap_acls().await.unwrap();
    let cluster = &site.cluster;
    cluster.put(0, "/v1/namespace/other", &json!({ "Name": "other" })).await.unwrap();
    let rules = "namespace \"default\" { capabilities = [\"csi-write-volume\", \"submit-job\"] }\nplugin { policy = \"read\" }";
    cluster.put(0, "/v1/acl/policy/writer", &json!({ "Name": "writer", "Rules": rules })).await.unwrap();
    let token =
        cluster.put(0, "/v1/acl/token", &json!({ "Type": "client", "Policies": ["writer"] })).await.unwrap();
    let text = "main = rule { volume.requested_capacity_min < 1000 and not volume_exists }";
    let policy = json!({ "Name": "small", "Scope": "submit-csi-volume", "EnforcementLevel": "hard-mandatory", "Policy": text });
    cluster.put(0, "/v1/sentinel/policy/small", &policy).await.unwrap();
    let put = async |path: &str, body: Value| {
        let request = reqwest::Client::new().put(cluster.address(0) + path).json(&body);
        let answer =
            request.header("x-nomad-token", token["SecretID"].as_str().unwrap()).send().await.unwrap();
        format!("{} {}", answer.status().as_u16(), answer.text().await.unwrap())
    };
    let create = async |namespace: &str, bytes: u64| {
        let mut volume = csi::volume("guarded", "dirs", ONE_WRITER);
        (volume["Namespace"], volume["RequestedCapacityMin"]) = (json!(namespace), json!(bytes));
        put("/v1/volume/csi/guarded/create", json!({ "Volumes": [volume] })).await
    };
    assert_eq!(create("other", 1).await, "403 Permission denied");
    assert!(create("default", 1000).await.contains("small : Result: false"));
    assert!(site.storage.calls("guarded").is_empty());
    // The agent's session ended with the server's restart.
    eventually("the creation", async || {
        Some(create("default", 1).await).filter(|said| said.starts_with("200"))
    })
    .await;
    assert_eq!(
        put("/v1/jobs", csi::user_job("a", "guarded", ONE_WRITER, SIGN)).await,
        "403 Permission denied"
    );
    assert_eq!(put("/v1/jobs", site.storage.plugin_job("b", "node")).await, "403 Permission denied");
}

/// The contract suite has no plugin, so its list of CSI volumes is always empty.
async fn listed_as_documented(site: &Site) {
    let mut document = site.until("/v1/openapi.json", |_| true).await;
    let mut schema =
        document["paths"]["/v1/volumes"]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
            .take();
    schema["components"] = document["components"].take();
    let listed = site.until("/v1/volumes?type=csi", |all| all[0].is_object()).await;
    assert!(jsonschema::draft202012::is_valid(&schema, &listed), "{listed}");
}
