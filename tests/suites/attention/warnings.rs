//! Drover names the tokens, certificates and volumes that are about to cause trouble.

use model::acl::Token;
use serde_json::{Value, json};
use tests::agent::ask_with;
use tests::eventually::eventually;
use tests::fault::host::BadHosts;

use crate::setups::site::Site;

const DAY_NS: i64 = 86_400_000_000_000;

async fn token(site: &Site, name: &str) -> Value {
    site.put("/v1/acl/token", json!({ "Name": name, "Type": "client", "Policies": ["watch"] })).await
}

#[tokio::test]
async fn a_deleted_token_that_keeps_coming_is_named_but_no_guessed_one() {
    let site = Site::with_acls().await;
    site.put("/v1/acl/policy/watch", json!({ "Name": "watch", "Rules": r#"operator { policy = "read" }"# }))
        .await;
    let proxy = token(&site, "edge-proxy").await;
    let monitor = token(&site, "monitor").await;
    let as_monitor = format!("operator attention -token {}", monitor["SecretID"].as_str().unwrap());
    site.prints(&as_monitor, 0, "Nothing needs attention").await;
    site.prints(&format!("{as_monitor} -fail-if-incomplete"), 1, "may not read").await;

    let port = site.cluster.address(0).rsplit(':').next().unwrap().parse().unwrap();
    let status = |secret: &str| {
        ask_with(port, &format!("X-Nomad-Token: {secret}\r\n"), "GET", "/v1/acl/token/self", "").unwrap().0
    };
    let secret = proxy["SecretID"].as_str().unwrap();
    assert_eq!(status(secret), 200);
    site.cluster
        .delete(0, &format!("/v1/acl/token/{}", proxy["AccessorID"].as_str().unwrap()))
        .await
        .unwrap();
    let items = eventually("the token's condition", async || {
        assert_eq!([status("00000000-0000-4000-8000-000000000007"), status(secret)], [403; 2]);
        site.get("/v1/operator/attention").await["Items"]
            .as_array()
            .filter(|items| !items.is_empty())
            .cloned()
    })
    .await;
    assert_eq!(Vec::from_iter(items.iter().map(|item| &item["ID"])), [&proxy["AccessorID"]]);
    assert!(items[0]["Reason"].as_str().unwrap().contains("“edge-proxy” was deleted"), "{items:?}");
    let (_, shown) = site.command(&as_monitor).await;
    assert!(shown.contains("token refused") && !shown.contains("edge-proxy"), "{shown}");
}

#[test]
fn only_a_long_lived_token_expires_soon() {
    let on_day = |lifetime: i64, day: i64| {
        Token { expires_ns: lifetime * DAY_NS, ..Token::default() }.expires_soon(day * DAY_NS)
    };
    assert!(on_day(365, 352) && on_day(10, 9));
    assert!(!on_day(365, 350) && !on_day(10, 7) && !on_day(1, 1));
}

#[tokio::test]
async fn a_token_that_expires_soon_is_a_warning_once_it_is_used() {
    let mut site = Site::with_acls().await;
    site.cluster.restart_with(0, "acl { token_max_expiration_ttl = \"240h\" }").await.unwrap();
    let body = json!({ "Name": "nightly", "Type": "management", "ExpirationTTL": "240h" });
    let token = eventually("a leader", async || site.cluster.put(0, "/v1/acl/token", &body).await).await;
    let hosts = BadHosts::build(site.cluster.dir()).unwrap();
    hosts.clock("0", 9 * 86_400).unwrap();
    site.cluster.stop(0).await.unwrap();
    let env = hosts.environment("0");
    site.cluster.spawn_with(0, &env.each_ref().map(|(name, value)| (*name, value.as_str()))).unwrap();
    let unused = eventually("a leader", async || site.cluster.get(0, "/v1/operator/attention").await).await;
    assert!(!unused.to_string().contains("nightly"), "{unused}");
    let line = format!("operator attention -token {}", token["SecretID"].as_str().unwrap());
    site.prints(&line, 0, "“nightly” is in use, and expires").await;
}

#[tokio::test]
async fn a_ca_that_ends_soon_is_a_warning_and_fails_only_with_the_flag() {
    let shown = warnings_with_a_certificate_of(5).await;
    assert!(!shown.contains("Its certificate"), "a short-lived certificate is still young: {shown}");
}

#[tokio::test]
async fn the_last_day_of_a_certificate_that_was_never_renewed_is_a_warning() {
    assert!(warnings_with_a_certificate_of(1).await.contains("Its certificate is valid only until"));
}

async fn warnings_with_a_certificate_of(days: u8) -> String {
    let dir = tempfile::tempdir().unwrap();
    let drover = |line: &str| {
        std::process::Command::new(tests::bin())
            .args(line.split(' '))
            .current_dir(dir.path())
            .output()
            .unwrap()
    };
    assert!(drover("tls ca create -days 20").status.success());
    assert!(drover(&format!("tls cert create -server -days {days}")).status.success());
    let files =
        [("ca", "nomad-agent-ca"), ("cert", "global-server-nomad"), ("key", "global-server-nomad-key")];
    let lines = files.map(|(key, name)| format!("{key}_file = \"{}/{name}.pem\"\n", dir.path().display()));
    let agent =
        tests::agent::Agent::dev_with(tests::bin(), &format!("tls {{\nrpc = true\n{}}}", lines.concat()));
    let attention = format!("operator attention -address {}", agent.address());
    let shown = eventually("only a warning", async || {
        let output = drover(&attention);
        let text = String::from_utf8(output.stdout).unwrap();
        if output.status.success() && text.contains("Its CA is valid only until") {
            Ok(text)
        } else {
            Err(text)
        }
    })
    .await;
    assert_eq!(drover(&format!("{attention} -fail-on-warnings")).status.code(), Some(2));
    eventually("its series", async || {
        agent.get("/v1/metrics").is_some_and(|all| all.contains("attention.warning"))
    })
    .await;
    shown
}

#[tokio::test]
async fn a_repeated_volume_creation_names_its_empty_twin() {
    let site = Site::start(2).await;
    site.write("db.hcl", "type = \"host\"\nname = \"db\"\n");
    let create = format!("volume create {}", site.file("db.hcl"));
    assert!(!site.command(&create).await.1.contains("Warning"));
    site.prints(&create, 0, "the two share no data").await;
}
