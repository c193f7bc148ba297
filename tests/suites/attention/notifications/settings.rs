//! The settings belong to the cluster, stay secret, and are missed on a server that lacks the others' block.

use serde_json::{Value, json};
use tests::eventually::eventually;
use tests::job::unplaceable;

use super::receiver::{Receiver, Service};
use crate::setups::servers::{servers, succeeds_eventually, voters};
use crate::setups::site::Site;

const PATH: &str = "/v1/operator/notifications";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_leader_has_the_settings() {
    let (mut cluster, chat) = (servers(3).await, Receiver::of(Service::Discord));
    voters(&cluster, &[0, 1, 2]).await;
    let follower = (cluster.leader().await.unwrap() + 1) % 3;
    let words = ["setup", "notifications", "-slack-url", &chat.url, "-cluster-name=shop", "-delay=0s"];
    let said = succeeds_eventually(&cluster, follower, &words).await;
    assert!(said.contains("has sent a test to slack"), "{said}");
    chat.message_with("Drover shop: this is a test").await;

    cluster.kill(cluster.leader().await.unwrap()).unwrap();
    let survivor = cluster.running_servers()[0];
    eventually("a write", || async { cluster.put(survivor, "/v1/jobs", &unplaceable("database")).await })
        .await;
    chat.message_with("job default/database, not placed").await;
}

#[tokio::test]
async fn one_command_sets_shows_tests_and_removes_them() {
    let (old, new) = (Receiver::of(Service::Slack), Receiver::of(Service::Slack));
    let site = super::site(0, &old).await;
    site.prints("setup notifications -test", 0, "the leader's block").await;
    old.message_with("this is a test").await;
    site.write("empty", "\n");
    for (options, refusal) in [
        ("-slack-url=ftp://chat/HIDDEN", "must be an http or https URL"),
        ("-slack-url=@empty", "is empty"),
        ("-delay=5m", "need a URL"),
        ("-delay=soon", "must be a duration"),
        ("-destroy -test", "no other option"),
    ] {
        let (status, said) = site.command(&format!("setup notifications {options}")).await;
        assert!(status == 1 && said.contains(refusal) && !said.contains("HIDDEN"), "{options}: {said}");
    }

    site.write("url", &format!("{}\n", new.url));
    new.refuse(|_| Some(404));
    site.prints("setup notifications -slack-url=@url", 1, "status 404").await;
    new.refuse(|_| None);
    site.prints("setup notifications -delay=0s", 0, "has no effect any more on: server0").await;
    site.put("/v1/jobs", unplaceable("web")).await;
    new.message_with("job default/web").await;
    site.prints("setup notifications -slack-url=", 1, "need a URL").await;

    site.prints("setup notifications -destroy", 0, "the leader's block").await;
    site.put("/v1/jobs", unplaceable("database")).await;
    old.message_with("job default/database").await;
}

#[tokio::test]
async fn no_token_and_no_file_gets_the_url() {
    let (mut site, chat) = (Site::with_acls().await, Receiver::of(Service::Slack));
    site.cluster.restart_with(0, "audit { enabled = true }").await.unwrap();
    let body = json!({ "SlackURL": chat.url });
    let mut seen = eventually("the settings", || site.cluster.put(0, PATH, &body)).await.to_string();
    assert_eq!(site.get("/v1/vars?namespace=*").await, json!([]));
    let variable = "/v1/var/nomad/notifications";
    site.cluster.get(0, variable).await.unwrap_err();
    site.cluster.delete(0, variable).await.unwrap_err();
    site.cluster.put(0, variable, &json!({ "Items": { "slack": "" } })).await.unwrap_err();

    let first_key = site.get("/v1/operator/keyring/keys").await[0]["KeyID"].as_str().unwrap().to_owned();
    site.put("/v1/operator/keyring/rotate?full=true", Value::Null).await;
    let key = format!("/v1/operator/keyring/key/{first_key}");
    eventually("nothing needs the first key", || site.cluster.delete(0, &key)).await;
    let test = format!("{PATH}/test");
    assert_eq!(site.put(&test, Value::Null).await, json!([{ "Error": "", "Receiver": "slack" }]));

    let rules = r#"operator { policy = "write" }"#;
    site.put("/v1/acl/policy/operator", json!({ "Name": "operator", "Rules": rules })).await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["operator"] })).await;
    let line = format!("setup notifications -token {}", token["SecretID"].as_str().unwrap());
    site.prints(&format!("{line} -test"), 0, "has sent a test").await;
    site.prints(&format!("{line} -delay=1h"), 1, "Permission denied").await;
    site.prints(&format!("{line} -destroy"), 1, "Permission denied").await;

    seen += &(site.get(PATH).await.to_string() + &site.cluster.log(0));
    assert!(!seen.contains("HIDDEN"), "{seen}");
    let data = site.cluster.data_dir(0);
    assert!(std::fs::read_to_string(data.join("audit/audit.log")).unwrap().contains(PATH));
    let found = std::process::Command::new("grep").args(["-rl", "HIDDEN"]).arg(data).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&found.stdout), "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_without_the_block_of_the_others_is_named_before_it_leads() {
    const WARNING: &str = "Server server1 posts no notifications while it leads";
    let chat = Receiver::of(Service::Slack);
    let mut site = super::site(0, &chat).await;
    site.cluster.add_server().unwrap();
    chat.message_with(WARNING).await;
    let has_warning = |list: &Value| list["Warnings"].to_string().contains(WARNING);
    site.cluster.until(1, "/v1/operator/attention", has_warning).await;
    site.put(PATH, json!({ "SlackURL": chat.url })).await;
    site.cluster.until(1, "/v1/operator/attention", |list| !has_warning(list)).await;
}
