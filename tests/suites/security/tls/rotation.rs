//! A running cluster turns TLS on and changes its authority, one agent at a time and without a restart.

use std::fs;
use std::io::{Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;

use tests::cluster::Cluster;
use tests::eventually::eventually;

use super::{ALL_ON, Authority, CA, bin, logged};
use crate::setups::load::{Load, stored};

const CLIENT: usize = 3;
const RPC: &str = "rpc = true\nverify_server_hostname = true";

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_turns_tls_on_and_changes_its_authority_while_it_works() {
    let mut cluster = Cluster::start(bin(), &std::env::temp_dir(), 3, 1).await.unwrap();
    let (old, new) = (Authority::made_by(bin()), Authority::made_by(bin()));
    let both = [&old, &new].map(|one| format!("\u{feff}{}", fs::read_to_string(one.file(CA)).unwrap()));
    fs::write(new.file("both.pem"), both.concat().replace('\n', "\r\n")).unwrap();
    let upgrading = format!("{RPC}\nrpc_upgrade_mode = true");
    old.apply(&cluster, 0, &old.file(CA), &upgrading).await;
    // After a restart this server has no connections left from before, and its peers have no TLS yet.
    cluster.kill(0).unwrap();
    cluster.spawn(0).unwrap();
    let mut job =
        tests::job::raw_exec("web", "service", 1, "/bin/sh", &["-c", "echo started; exec sleep 600"]);
    job["Job"]["TaskGroups"][0]["Tasks"][0]["Identity"] = serde_json::json!({ "File": true });
    eventually("a write through the first server", || cluster.put(0, "/v1/jobs", &job)).await;
    let load = Load::start(&cluster, 1);
    for (authority, ca_file, switches) in [
        (&old, old.file(CA), upgrading.as_str()),
        (&old, old.file(CA), RPC),
        (&old, new.file("both.pem"), RPC),
        (&new, new.file("both.pem"), RPC),
        (&new, new.file(CA), RPC),
    ] {
        for agent in 0..=CLIENT {
            authority.apply(&cluster, agent, &ca_file, switches).await;
            load.progress(1).await;
        }
    }
    assert!(load.end().await.is_subset(&stored(&cluster).await));
    for agent in 0..=CLIENT {
        new.apply(&cluster, agent, &new.file(CA), ALL_ON).await;
        assert!(!cluster.log(agent).contains("reload failed"));
    }
    new.apply(&cluster, 0, &new.file("absent.pem"), ALL_ON).await;
    logged(&cluster, 0, "absent.pem: No such file").await;
    let prints = async |agent, words: &str, text: &str| {
        let printed = || {
            new.ask(&cluster, agent, words)
                .and_then(|all| if all.contains(text) { Ok(all) } else { Err(all) })
        };
        eventually(words, async || printed()).await
    };
    for agent in 0..=CLIENT {
        prints(agent, "namespace apply shop", "shop").await;
        prints(agent, "alloc logs -job web", "started").await;
        prints(agent, "alloc exec -job web /bin/echo inside", "inside").await;
    }
    for agent in [0, CLIENT] {
        let metrics: serde_json::Value =
            serde_json::from_str(&prints(agent, "operator api /v1/metrics", "Gauges").await).unwrap();
        let years = ["cert", "ca"].map(|which| {
            let name = format!("nomad.agent.tls.{which}.expiration_seconds");
            let gauge =
                metrics["Gauges"].as_array().unwrap().iter().find(|gauge| gauge["Name"] == name).unwrap();
            (gauge["Value"].as_f64().unwrap() / (365.0 * 86_400.0)).round()
        });
        assert_eq!(years, [1.0, 5.0]);
    }
    prints(CLIENT, "node status -self -json", "\"TLSEnabled\": true").await;
    assert!(old.ask(&cluster, 0, "job status -tls-skip-verify").is_err());

    // A task needs no certificate for its own socket. It needs its identity, although ACLs are off.
    let secrets = prints(0, "alloc exec -job web printenv NOMAD_SECRETS_DIR", "secrets").await;
    let own = fs::read_to_string(format!("{}/nomad_token", secrets.trim())).unwrap();
    let secrets = fs::File::open(secrets.trim()).unwrap();
    let forged = format!("{}.AAAA", own.rsplit_once('.').unwrap().0);
    for (token, expected) in [(&*own, "\"shop\""), ("", " 401 "), ("wrong", " 401 "), (&forged, " 401 ")] {
        let mut socket =
            UnixStream::connect(format!("/proc/self/fd/{}/api.sock", secrets.as_raw_fd())).unwrap();
        let request = format!("GET /v1/namespaces HTTP/1.0\r\nAuthorization: Bearer {token}\r\n\r\n");
        socket.write_all(request.as_bytes()).unwrap();
        let mut answer = String::new();
        socket.read_to_string(&mut answer).unwrap();
        assert!(answer.contains(expected), "{token}: {answer}");
    }
}
