//! Certificates renew themselves: under load, after all machines were off, and across a new CA.

use std::cell::Cell;
use std::fs;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;
use tests::eventually::blocking::eventually;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use transport::ClientTls;

use super::fleet::Fleet;
use super::machine::Machine;

const RENEWED: &str = "this machine has a new certificate";

/// Sends one request on a new connection, as a caller that knows only the first CA.
async fn request(fleet: &Fleet, agent: &Machine, line: &str, body: &str) {
    let tls =
        ClientTls { ca_cert: fleet.desk.path().join("ca.pem").display().to_string(), ..ClientTls::default() };
    let mut stream =
        tls.connect(transport::dial(&agent.http()).await.unwrap(), "127.0.0.1", b"").await.unwrap();
    let headers = format!(
        "Host: a\r\nConnection: close\r\nX-Nomad-Token: {}\r\nContent-Length: {}",
        fleet.secret(),
        body.len()
    );
    stream.write_all(format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    assert!(response.starts_with("HTTP/1.1 200"), "{} {line}: {response}", agent.name);
}

/// The soak sets `DROVER_RENEWALS`, which also makes the lifetime a minute.
#[tokio::test]
async fn renewals_and_a_new_ca_fail_no_request_and_restart_no_task() {
    let (renewals, lifetime) =
        std::env::var("DROVER_RENEWALS").map_or((4, "30s"), |count| (count.parse().unwrap(), "1m"));
    let fleet = Fleet::on(Machine::new("m0"), lifetime, &["both", "both", "node"]);
    let (task, first_ca) = (fleet.run_job("web", 3, &Value::Null), fleet.machines[0].grant().ca_pem);
    let alloc = task["id"].as_str().unwrap();
    let mut follower = tokio::process::Command::from(fleet.command(&format!("alloc logs -f {alloc}")));
    let mut follower = follower.stdout(Stdio::null()).kill_on_drop(true).spawn().unwrap();
    let counts =
        |text| Vec::from_iter(fleet.machines.iter().map(|machine| machine.log().matches(text).count()));
    let (renewed_before, ended_before, sent) = (counts(RENEWED), counts("session ended"), Cell::new(0));
    let load = async |agent: &Machine| {
        loop {
            request(&fleet, agent, &format!("PUT /v1/var/{}", agent.name), r#"{"Items":{"k":"v"}}"#).await;
            request(&fleet, agent, "GET /v1/job/web", "").await;
            request(&fleet, agent, &format!("GET /v1/client/fs/ls/{alloc}"), "").await;
            sent.set(sent.get() + 3);
            tokio::time::sleep(Duration::from_millis(1_000 / renewals as u64)).await;
        }
    };
    let changes = async {
        for renewal in 1..=renewals {
            let all_have = async || {
                counts(RENEWED).iter().zip(&renewed_before).all(|(now, before)| now - before >= renewal)
            };
            tests::eventually::eventually(&format!("renewal {renewal}"), all_have).await;
            if renewal == 1 {
                request(&fleet, &fleet.machines[1], "PUT /v1/cluster/ca/rotate", "{}").await;
            }
        }
        let is_gone =
            async || fleet.machines.iter().all(|machine| !machine.grant().ca_pem.contains(&first_ca));
        tests::eventually::eventually("no machine trusts the first CA", is_gone).await;
    };
    tokio::select! {
        () = changes => println!("{} requests, certificates {:?}", sent.get(), counts(RENEWED)),
        _ = futures::future::join_all(fleet.machines.iter().map(load)) => unreachable!(),
    }
    assert_eq!((fleet.running("web"), counts("session ended")), (task.clone(), ended_before));
    assert!(follower.try_wait().unwrap().is_none(), "the stream of logs has ended");
    let mut with_context = fleet.command("node status");
    with_context.env_clear().env("XDG_CONFIG_HOME", fleet.machines[0].path("user"));
    crate::setups::servers::text_of(&with_context.output().unwrap()).unwrap();
}

#[test]
fn machines_return_after_their_certificates_have_expired_and_the_ca_has_changed() {
    let mut fleet = Fleet::on(Machine::new("m0"), "20s", &["server", "server", "node"]);
    let task = fleet.run_job("web", 3, &Value::Null);
    fleet.machines[2..].iter_mut().for_each(Machine::kill);
    fleet.await_whole();
    fleet.run("cluster ca rotate");
    fleet.run("cluster ca rotate");
    fleet.machines.iter_mut().for_each(Machine::kill);
    let is_valid = |machine: &Machine| machine.grant().is_valid(enrollment::now());
    eventually("all certificates expire", || !fleet.machines.iter().any(is_valid));
    // One server has no quorum.
    for number in [0, 3] {
        fleet.machines[number].start();
        eventually("it renews", || is_valid(&fleet.machines[number]));
    }
    fleet.machines[2].start();
    fleet.await_whole();
    assert_eq!(fleet.running("web"), task);
}

#[test]
fn a_distrusted_ca_ends_on_every_machine_and_tasks_go_on() {
    let mut fleet = Fleet::of(&["server", "server", "node"]);
    let (task, token, first_ca) =
        (fleet.run_job("web", 3, &Value::Null), fleet.token(""), fleet.machines[0].grant().ca_pem);
    fleet.machines[2].kill();
    fleet.await_whole();
    fleet.run("cluster ca rotate -distrust");
    fleet.machines[2].start();
    eventually("no machine trusts the first CA", || {
        fleet.machines.iter().all(|machine| !machine.grant().ca_pem.contains(&first_ca))
    });
    fleet.await_whole();
    assert_eq!(fleet.running("web"), task);
    super::fails(Machine::new("late").join(&fleet.machines[0].rpc(), &token), "was revoked");
}

#[test]
fn a_failed_renewal_needs_attention_until_it_works() {
    let fleet = Fleet::on(Machine::new("m0"), "45s", &["server", "node"]);
    let files = [1, 2].map(|number| fleet.machines[number].dir().cert_file());
    for file in &files {
        // Not even root can replace a directory with a file.
        eventually("a directory is in its place", || {
            fs::remove_file(file).and_then(|()| fs::create_dir(file))
        });
    }
    for name in ["m1", "m2"] {
        fleet.await_attention(&format!("Machine {name} cannot renew its certificate: cannot use"), true);
    }
    eventually("the page of the machines says so", || {
        let page = fleet.attempt("operator api /ui/machines")?;
        let [failing, in_use, short, pins] =
            [">not renewed<", ">in use<", ">expires soon<", &fleet.machines[0].grant().ca_pin]
                .map(|text| page.matches(text).count());
        // A certificate of 45 seconds may count as one that expires soon, although it is renewed.
        if [failing, in_use + short, pins] == [2, 1, 1] { Ok(()) } else { Err(page) }
    });
    let stranger = fleet.command("operator api /ui/machines").env_remove("NOMAD_TOKEN").output().unwrap();
    assert!(!String::from_utf8_lossy(&stranger.stdout).contains(&fleet.machines[1].id()));
    files.iter().for_each(|file| fs::remove_dir(file).unwrap());
    fleet.await_attention("cannot renew", false);
}

#[test]
fn a_reload_adds_names_and_a_new_root_key_keeps_the_ca() {
    let fleet = Fleet::of(&[]);
    let first_key = eventually("the servers have a root key", || {
        let keys: Value = serde_json::from_str(&fleet.run("operator api /v1/operator/keyring/keys")).unwrap();
        keys[0]["KeyID"].as_str().map(str::to_owned)
    });
    fleet.run("operator root keyring rotate -full -now");
    let remove = format!("operator root keyring remove {first_key}");
    eventually("nothing needs the first root key", || fleet.attempt(&remove));
    let by_name = "cluster ca show -tls-server-name drover.example.com";
    super::fails(fleet.attempt(by_name), "drover.example.com");
    fleet.machines[0].configure("tls { additional_names = [\"drover.example.com\"] }");
    fleet.run("operator api -X PUT /v1/agent/reload");
    eventually("the certificate has the name", || fleet.attempt(by_name));
}

#[test]
fn running_machines_follow_each_new_ca_and_one_that_has_missed_six_joins_with_force() {
    let mut fleet = Fleet::of(&["node", "node"]);
    fleet.machines[2].kill();
    for rotation in 1..=6 {
        let said = fleet.run("cluster ca rotate");
        assert!(
            said.contains(&fleet.machines[0].grant().ca_pin),
            "the server would not be verified by the new pin"
        );
        eventually("the node follows", || said.contains(&fleet.machines[1].grant().ca_pin));
        if rotation == 5 {
            fleet.write("ca.pem", &fleet.run("cluster ca show -pem"));
        }
    }
    let (server, token) = (fleet.machines[0].rpc(), fleet.token(""));
    let late = &mut fleet.machines[2];
    late.start();
    late.await_log("cluster join -force");
    super::fails(late.join(&server, &token), "add -force");
    crate::setups::servers::text_of(&late.set_up("join").args(["-force", &server, &token]).output().unwrap())
        .unwrap();
    fleet.await_whole();
    assert_eq!(fleet.members().len(), 3);
}

#[test]
fn a_machine_starts_after_its_certificates_were_overwritten() {
    let mut fleet = Fleet::of(&["both", "node"]);
    let (foreign, own) = (fleet.machines[0].dir(), fleet.machines[1].dir());
    fleet.machines[1].kill();
    fs::copy(foreign.cert_file(), own.cert_file()).and(fs::remove_file(own.ca_file())).unwrap();
    fleet.machines[1].start();
    fleet.machines[1].await_log("the agent has written it again");
    fleet.run_job("web", 1, &Value::Null);
}
