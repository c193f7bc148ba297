//! What the import refuses, and what only a Nomad can have. A mock gives Nomad's answers.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use flate2::write::GzEncoder;
use serde_json::{Value, json};

use super::{NEW_TOKEN, OLD_TOKEN, Side, assert_lines, service, with};
use crate::setups::agent::{Done, drover};

/// Answers each path in `answers` with its JSON, and any other with 404.
struct Mock {
    address: String,
    /// The head of every request.
    heads: Arc<Mutex<Vec<String>>>,
}

impl Mock {
    fn start(answers: Value) -> Mock {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mock =
            Mock { address: format!("http://{}", listener.local_addr().unwrap()), heads: Arc::default() };
        let heads = mock.heads.clone();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head = Vec::from_iter(lines.take_while(|line| !line.is_empty())).join("\n");
                let target = head.split(' ').nth(1).unwrap_or_default();
                let body = answers.get(target).or(answers.get(target.split('?').next().unwrap()));
                let (status, body) = body.map_or((404, String::new()), |body| (200, body.to_string()));
                heads.lock().unwrap().push(head);
                let length = body.len();
                write!(
                    stream,
                    "HTTP/1.1 {status} -\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}"
                )
                .unwrap();
            }
        });
        mock
    }
}

fn nomad() -> Mock {
    let connect = json!([{"Name": "api", "PortLabel": "80", "Connect": {"SidecarService": {"Proxy": {"TransparentProxy": {}}}}}]);
    let mesh = with(service("mesh", ""), "/TaskGroups/0/Services", connect);
    let mesh = with(mesh, "/TaskGroups/0/Networks", json!([{"Mode": "bridge"}]));
    let job = |body: Value| {
        with(with(body, "/Namespace", json!("default")), "/Region", json!("europe"))["Job"].clone()
    };
    let (mesh, web) = (job(mesh), job(service("a/b?c", "")));
    let disk = json!({"ID": "disk", "Namespace": "default", "PluginID": "ebs"});
    let data = json!({"ID": "1", "Name": "data", "Namespace": "default", "NodeID": "7", "HostPath": "/srv"});
    let old_token = json!({"AccessorID": OLD_TOKEN, "ExpirationTime": "2001-01-01T00:00:00Z"});
    Mock::start(json!({
        "/v1/acl/tokens": [old_token],
        "/v1/operator/scheduler/configuration": {"SchedulerConfig": {"SchedulerAlgorithm": "binpack"}},
        "/v1/jobs": [mesh, web, {"ID": "gone", "Namespace": "default"}], "/v1/job/mesh": mesh, "/v1/job/a%2Fb%3Fc": web,
        "/v1/job/a%2Fb%3Fc/allocations": [],
        "/v1/volumes?namespace=%2A&type=csi": [disk], "/v1/volume/csi/disk": disk,
        "/v1/volumes?namespace=%2A&type=host": [data], "/v1/volume/host/1": data,
        "/v1/nodes": [{"ID": "7", "Name": "seven"}],
    }))
}

#[test]
fn what_cannot_be_imported_is_named() {
    let (nomad, side) = (nomad(), Side::start(NEW_TOKEN, "new"));
    let (old, new) = (nomad.address.as_str(), side.agent.address.as_str());
    let run = |address: &str, token: &str, words: &str| {
        let mut command = drover(side.agent.dir.path());
        command.env("NOMAD_ADDR", address).env("NOMAD_TOKEN", token).env("DROVER_FROM_TOKEN", OLD_TOKEN);
        Done(command.current_dir(side.agent.dir.path()).args(words.split(' ')).output().unwrap())
    };
    let refusals = [
        "job 1 0 0 0 1 1",
        "ACL token 0 0 0 0 0 1",
        "* job \"mesh\": group \"g\": service \"api\": transparent_proxy",
        "* CSI volume \"disk\": its plugin \"ebs\" does not run on Drover yet",
        "* host volume \"data on seven\": Drover has no ready node named \"seven\"",
    ];
    let report = run(new, NEW_TOKEN, &format!("import -from {old} -dry-run")).ok();
    assert_lines(&report, &refusals);
    assert!(report.contains("or leave the job on Nomad"), "{report}");
    let done = run(new, NEW_TOKEN, &format!("import -from {old}"));
    assert_lines(&done.text(), &refusals);
    done.failed(2);
    assert_eq!(side.get("/v1/job/a%2Fb%3Fc")["Region"], "global");
    for head in nomad.heads.lock().unwrap().iter() {
        assert!(head.starts_with("GET ") && head.contains(OLD_TOKEN) && !head.contains(NEW_TOKEN), "{head}");
    }

    let weak = side.put("/v1/acl/token", json!({"Type": "client", "Policies": ["none"]}));
    for (address, token, words, why) in [
        (old, NEW_TOKEN, format!("-from {old}"), "is not a Drover"),
        (
            new,
            weak["SecretID"].as_str().unwrap(),
            format!("-from {old}"),
            "NOMAD_TOKEN must hold a management token",
        ),
        (new, NEW_TOKEN, "-dry-run".to_owned(), "name Nomad's address with -from"),
        (new, NEW_TOKEN, format!("-from {new}"), "lead to the same cluster"),
        (new, NEW_TOKEN, "-move".to_owned(), "take at least one argument"),
        (new, NEW_TOKEN, "-move -back a".to_owned(), "either -move or -back"),
        (new, NEW_TOKEN, "web".to_owned(), "only with -move or -back"),
        (new, NEW_TOKEN, "-namespace team".to_owned(), "copies all namespaces"),
    ] {
        let error = run(address, token, &format!("import {words}")).failed(1);
        assert!(error.contains(why), "{words}: {error}");
    }
    a_token_takes_no_other_tokens_id_or_secret(&side, &weak);

    let mut archive = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    archive.write_all(b"meta.json").unwrap();
    std::fs::write(side.agent.dir.path().join("old.snap"), archive.finish().unwrap()).unwrap();
    for verb in ["inspect", "state", "restore"] {
        let error = run(new, NEW_TOKEN, &format!("operator snapshot {verb} old.snap")).failed(1);
        assert!(error.contains("a Nomad snapshot") && error.contains("drover import"), "{verb}: {error}");
    }
}

fn a_token_takes_no_other_tokens_id_or_secret(side: &Side, other: &Value) {
    let id = "33333333-3333-4333-8333-333333333333";
    let token = json!({"AccessorID": id, "SecretID": OLD_TOKEN, "Type": "management"});
    for (field, value, why) in [
        ("AccessorID", other["AccessorID"].clone(), "its AccessorID is taken"),
        ("SecretID", other["SecretID"].clone(), "another token has its secret"),
        ("SecretID", json!(""), "SecretID must be a UUID"),
        ("SecretID", json!(id), "its secret is its AccessorID"),
        ("ExpirationTime", json!("2001-01-01T00:00:00Z"), "it has expired"),
    ] {
        let mut token = token.clone();
        token[field] = value;
        let (status, answer) = side.send(NEW_TOKEN, "PUT", "/v1/acl/import", &json!({ "Token": token }));
        assert!(status == 400 && answer.as_str().unwrap().contains(why), "{why}: {answer}");
    }
    let weak = other["SecretID"].as_str().unwrap();
    assert_eq!(side.send(weak, "PUT", "/v1/acl/import", &json!({ "Token": token })).0, 403);
}
