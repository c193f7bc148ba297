//! `import -check` against a stand-in. `nomad_self.json` is what Nomad 1.11.3 shows for a server with a node.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};

use serde_json::{Value, json};

use super::{assert_lines, service, with};
use crate::setups::agent::{Done, drover};

/// Answers by path. A number is the status of an error.
struct Nomad(BTreeMap<String, Value>);

impl Nomad {
    /// A cluster that can switch.
    fn new() -> Nomad {
        let own: Value = serde_json::from_str(include_str!("nomad_self.json")).unwrap();
        let mut nomad = Nomad(BTreeMap::new());
        nomad.set("/v1/regions", json!(["global"]));
        nomad.set("/v1/acl/tokens", json!([]));
        nomad.set("/v1/agent/members", json!({"Members": [own["member"]]}));
        nomad.set("/v1/operator/scheduler/configuration", json!({"SchedulerConfig": {}}));
        nomad.set("/v1/nodes", json!([]));
        nomad.set("/v1/jobs", json!([]));
        nomad.set("/v1/vars", json!([]));
        nomad.node(json!({"ID": own["stats"]["client"]["node_id"], "Name": "one"}));
        nomad.set("/v1/agent/self", own);
        nomad.job("fine", "/TaskGroups/0/Tasks/0/Templates", templates("{{ key `a` }} partitions"));
        nomad
    }

    fn set(&mut self, path: &str, answer: Value) {
        self.0.insert(path.to_owned(), answer);
    }

    fn add(&mut self, kind: &str, object: Value) {
        self.0.get_mut(&format!("/v1/{kind}s")).unwrap().as_array_mut().unwrap().push(object.clone());
        self.set(&format!("/v1/{kind}/{}", object["ID"].as_str().unwrap()), object);
    }

    fn node(&mut self, mut node: Value) {
        node["Attributes"]["cpu.arch"] = json!("amd64");
        node["Attributes"].as_object_mut().unwrap().entry("kernel.name").or_insert(json!("linux"));
        self.add("node", node);
    }

    fn job(&mut self, id: &str, place: &str, value: Value) {
        self.add("job", with(service(id, "true"), place, value)["Job"].take());
    }

    /// Runs the command, and fails if it sends anything but reads.
    fn check(&self) -> Done {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, dir) = (listener.local_addr().unwrap(), tempfile::tempdir().unwrap());
        std::thread::scope(|scope| {
            scope.spawn(|| listener.incoming().try_for_each(|stream| self.answer(&stream.unwrap())));
            let output =
                drover(dir.path()).args(["import", "-check", &format!("-from=http://{address}")]).output();
            // A connection without a request ends the stand-in.
            drop(TcpStream::connect(address));
            Done(output.unwrap())
        })
    }

    fn answer(&self, mut stream: &TcpStream) -> Option<()> {
        let lines = BufReader::new(stream).lines().map_while(Result::ok);
        let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
        let path =
            head.first()?.strip_prefix("GET ").expect("the check only reads").split([' ', '?']).next()?;
        let answer = self.0.get(path).cloned().unwrap_or(json!(404));
        let (status, body) = (answer.as_u64().unwrap_or(200), answer.to_string());
        let length = body.len();
        write!(stream, "HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}")
            .ok()
    }
}

fn templates(text: &str) -> Value {
    json!([{"EmbeddedTmpl": text, "DestPath": "local/out"}])
}

#[test]
fn a_plain_cluster_can_switch_and_only_the_closed_defaults_get_a_word() {
    let report = Nomad::new().check().ok();
    let (closed, others): (Vec<_>, Vec<_>) =
        report.lines().partition(|line| line.contains("To keep that open"));
    assert_eq!(
        others,
        ["Good to know:", "", "Read 1 agent, 1 node and 1 job. This cluster can switch to Drover."]
    );
    for key in
        ["trusted_hosts", "env.allowlist", "plugin \"qemu\"", "separate_namespaces", "allow_cloud_metadata"]
    {
        assert!(closed.concat().contains(key), "{key} is missing in {report}");
    }
    assert!(!report.contains("file_source_dirs") && !report.contains("Podman"), "{report}");
}

#[test]
fn machines_that_a_server_without_tls_would_refuse_are_in_the_way() {
    let mut nomad = Nomad::new();
    let own = nomad.0.get_mut("/v1/agent/self").unwrap();
    own["config"]["ACL"]["Enabled"] = json!(true);
    own["config"]["Addresses"] = json!({"HTTP": "0.0.0.0", "RPC": "0.0.0.0"});
    own["config"]["Client"]["NetworkInterface"] = json!("eth1");
    nomad.node(json!({"ID": "two", "Name": "two", "HTTPAddr": "10.255.0.2:4646", "Status": "disconnected"}));
    let done = nomad.check();
    assert_eq!(done.exit(), Some(2));
    assert_lines(&done.text(), &["* node \"two\" at 10.255.0.2: With ACLs and without TLS"]);
    for key in ["ranges in trusted_networks", "bind_wildcard_default_host_network", "explicit_snapshot_save"]
    {
        assert!(done.text().contains(key), "{key} is missing in {}", done.text());
    }
}

#[test]
fn a_job_that_calls_another_namespaces_name_is_named() {
    let mut nomad = Nomad::new();
    nomad.job("app", "/TaskGroups/0/Tasks/0/Env", json!({"DB": "postgres://primary.db.service.consul/app"}));
    let db =
        with(service("db", "true"), "/TaskGroups/0/Services", json!([{"Name": "db", "Provider": "nomad"}]));
    nomad.add("job", with(db, "/Namespace", json!("data"))["Job"].take());
    assert!(nomad.check().ok().contains("write db.service.data.ns.consul"));
}

#[test]
fn a_cluster_with_variables_is_told_that_backups_need_a_key() {
    let mut nomad = Nomad::new();
    nomad.set("/v1/vars", json!([{"Path": "db"}]));
    assert!(nomad.check().ok().contains("set server.snapshot_key_file"));
}

#[test]
fn what_depends_on_nomad_is_named() {
    let mut nomad = Nomad::new();
    let task = |field: &str| format!("/TaskGroups/0/Tasks/0/{field}");
    nomad.job("port", &task("Templates"), templates("http://a:hidden@{{ env `ip` }}:4646/v1"));
    nomad.job("router", &task("Config"), json!({"command": "traefik", "args": ["--providers.nomad=true"]}));
    nomad.job(
        "backup",
        &task("Config"),
        json!({"command": "/bin/nomad", "args": ["operator", "snapshot", "save"]}),
    );
    nomad.job("cloud", &task("Identities"), json!([{"Name": "aws", "Audience": ["sts"]}]));
    nomad.job("plain", &task("Env"), json!({"A": "${NOMAD_ADDR_http} :14646 0a-4646-0b"}));
    nomad.set("/v1/vars", json!([{"Path": "api"}]));
    nomad.set("/v1/var/api", json!({"Items": {"address": "hidden:4646"}}));
    nomad.set("/v1/acl/auth-methods", json!([{"Name": "sso"}]));
    nomad.set("/v1/acl/auth-method/sso", json!({"Config": {"AllowedRedirectURIs": ["https://a:4646/ui"]}}));
    let report = nomad.check().ok();
    assert_lines(
        &report,
        &[
            "* job \"port\": it names Nomad's port 4646",
            "* job \"router\": it seems to call Nomad's API",
            "* job \"backup\": it seems to run Nomad's command",
            "* job \"backup\": it seems to save backups",
            "* job \"cloud\": it has an identity for \"sts\"",
            "* variable \"api\": it names Nomad's port 4646",
            "* auth method \"sso\": AllowedRedirectURIs names Nomad's port 4646",
        ],
    );
    assert!(!report.contains("hidden") && !report.contains("plain"), "{report}");
    nomad.set("/v1/acl/auth-method/sso", json!({"Config": {"SigningAlgs": ["ES512"]}}));
    assert_eq!(nomad.check().exit(), Some(2));
}

#[test]
fn a_certificate_is_judged_as_an_agent_would_or_counts_as_not_read() {
    let (mut nomad, dir) = (Nomad::new(), tempfile::tempdir().unwrap());
    let [ca, cert, key] = ["ca", "cert", "key"].map(|name| dir.path().join(name));
    nomad.0.get_mut("/v1/agent/self").unwrap()["config"]["TLSConfig"] =
        json!({"EnableRPC": true, "CAFile": ca, "CertFile": cert, "KeyFile": key});
    assert_lines(
        &nomad.check().text(),
        &["Not read:", "* agent \"one\": its certificate cannot be read from here"],
    );
    let [own, other] = ["a", "b"].map(|name| rcgen::generate_simple_self_signed([name.to_owned()]).unwrap());
    std::fs::write(cert, own.cert.pem()).unwrap();
    std::fs::write(key, own.signing_key.serialize_pem()).unwrap();
    std::fs::write(&ca, other.cert.pem()).unwrap();
    assert_lines(&nomad.check().text(), &["Would not work:", "* agent \"one\": tls.cert_file is not valid"]);
    std::fs::write(&ca, own.cert.pem()).unwrap();
    nomad.check().ok();
}

#[test]
fn each_obstacle_is_named_with_what_to_do() {
    let mut nomad = Nomad::new();
    let config = &mut nomad.0.get_mut("/v1/agent/self").unwrap()["config"];
    config["KEKProviders"] = json!([{"Provider": "awskms", "Config": {"secret_key": "hidden"}}]);
    config["Server"]["ServerJoin"]["RetryJoin"] = json!(["provider=elsewhere secret=hidden"]);
    config["Plugins"] = json!([{"Name": "docker", "Config": {"tls": [{"cert": "/a"}]}}]);
    config["Server"]["RaftProtocol"] = json!(2);
    nomad.node(json!({"ID": "2", "Name": "mac", "Status": "down", "Attributes": {"kernel.name": "darwin"}}));
    let task = |field: &str| format!("/TaskGroups/0/Tasks/0/{field}");
    nomad.job("jail", &task("Driver"), json!("pot"));
    nomad.job("jail2", &task("Driver"), json!("pot"));
    nomad.job("scopes", &task("Templates"), templates("{{ if false }}{{ partitions }}{{ end }}"));
    nomad.job(
        "hg",
        &task("Artifacts"),
        json!([{"GetterSource": "hg::http://a:hidden@127.0.0.1:${meta.p}/r"}]),
    );
    nomad.job("options", &task("Config"), json!({"command": "/bin/true", "first": 1, "second": 2}));
    nomad.job("cloud", &task("Env"), json!({"ZONE": "${attr.platform.aws.placement.availability-zone}"}));
    nomad.job("partition", "/TaskGroups/0/Consul", json!({"Partition": "p"}));
    let done = nomad.check();
    assert_eq!(done.exit(), Some(2), "{}{}", done.text(), done.errors());
    assert_lines(
        &done.text(),
        &[
            "* agent \"one\": keyring is not supported; remove it",
            "* agent \"one\": server.server_join:",
            "* agent \"one\": plugin \"docker\": option \"tls\" is not supported; change",
            "* agent \"one\": server.raft_protocol has no effect",
            "* agent \"mac\": it is down; if it will return, run `drover config validate`",
            "* node \"mac\": Drover does not run on darwin; replace",
            "* jobs \"jail\", \"jail2\": task \"t\": Drover has no driver \"pot\"; use",
            "* job \"scopes\": task \"t\": template \"local/out\": the function partitions fails",
            "* job \"hg\": task \"t\": artifact: the source cannot be read",
            "* job \"options\": task \"t\": raw_exec: unknown option \"first\"",
            "* job \"options\": task \"t\": raw_exec: unknown option \"second\"",
            "* job \"cloud\": Drover's nodes have no attribute platform.*; set client.cloud",
            "* job \"partition\": group \"g\": consul partition \"p\"",
        ],
    );
    assert!(!done.text().contains("hidden") && !done.text().contains("\"fine\""), "{}", done.text());
}

#[test]
fn what_drover_has_is_no_obstacle_but_a_value_that_it_refuses_is() {
    let mut nomad = Nomad::new();
    nomad.job("nodes", "/TaskGroups/0/Tasks/0/Templates", templates("{{ nodes }}"));
    nomad.job(
        "gcs",
        "/TaskGroups/0/Tasks/0/Artifacts",
        json!([{"GetterSource": "gcs::http://127.0.0.1:1/a/b"}]),
    );
    let config = &mut nomad.0.get_mut("/v1/agent/self").unwrap()["config"];
    config["Server"]["ServerJoin"]["RetryJoin"] = json!(["exec=/bin/true"]);
    config["Audit"]["Sinks"] = json!([{"Name": "a", "RotateDuration": 60_000_000_000_u64}]);
    config["Client"]["Options"] = json!({"docker.volumes.enabled": "true", "docker.tls.cert": "/a"});
    let report = nomad.check().text();
    assert_lines(
        &report,
        &["Would not work:", "* agent \"one\": client.options: \"docker.tls.cert\" cannot be"],
    );
    assert_eq!(report.matches("\n* ").count() - report.matches("To keep that open").count(), 1, "{report}");
}

#[test]
fn what_cannot_be_read_never_counts_as_fine() {
    let unread = |nomad: Nomad, line: &str| {
        let done = nomad.check();
        assert_eq!(done.exit(), Some(3), "{}{}", done.text(), done.errors());
        assert_lines(&done.text(), &["Not read:", line]);
    };
    for (path, status, line) in [
        ("/v1/acl/tokens", 403, "* cluster: DROVER_FROM_TOKEN must hold a management token"),
        ("/v1/agent/self", 403, "* the agents' configurations: the token may not read it"),
        ("/v1/nodes", 403, "* the list of nodes: the token may not read it"),
        ("/v1/jobs", 500, "* the list of jobs: Nomad: /v1/jobs:"),
        ("/v1/job/fine", 500, "* job \"fine\": Nomad: /v1/job/fine:"),
    ] {
        let mut nomad = Nomad::new();
        nomad.set(path, json!(status));
        unread(nomad, line);
    }
    let mut nomad = Nomad::new();
    let closed = format!("127.0.0.1:{}", tests::reserve::free_ports(1).unwrap()[0]);
    nomad.node(json!({"ID": "2", "Name": "two", "Status": "ready", "HTTPAddr": closed}));
    unread(nomad, "* agent \"two\": Nomad: /v1/agent/self:");
    let mut nomad = Nomad::new();
    nomad.job(
        "file",
        "/TaskGroups/0/Tasks/0/Templates",
        json!([{"SourcePath": "local/in", "DestPath": "local/out"}]),
    );
    nomad.set("/v1/job/file/allocations", json!([]));
    unread(nomad, "* job \"file\": task \"t\": the template \"local/in\" is a file, and no allocation runs");
}
