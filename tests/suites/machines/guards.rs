//! What a caller reaches without a certificate, with a node's token or certificate, and with the key of the CA.

use std::fs;

use authority::Key;
use enrollment::wire::{self, Join, Refusal, Request, Response};
use enrollment::{Issuer, MachineDir, Token};
use model::machine::{MachineRefusal, MachineRole};
use proto::peer_connection::{PeerConnection, Topic};
use tests::eventually::eventually;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use transport::enrollment::Connection;
use transport::{Lane, Settings, Transport};

use super::fails;
use super::fleet::Fleet;
use super::machine::Machine;
use crate::security::tls::roles::{Call, FOR_CLIENTS, call, methods};

/// A caller with the key and the certificate in `dir`.
fn caller(dir: &MachineDir) -> Transport {
    let [ca_file, cert_file, key_file] =
        [dir.ca_file(), dir.cert_file(), dir.key_file()].map(|path| path.display().to_string());
    let (region, transport) = ("global".to_owned(), Transport::default());
    let settings = Settings {
        region,
        rpc: true,
        verify_server_hostname: true,
        ca_file,
        cert_file,
        key_file,
        ..Settings::default()
    };
    transport.load(&settings).unwrap();
    transport
}

/// A certificate that calls its holder a server, and that only the holder has signed.
fn self_signed(key: &Key) -> String {
    let (names, uri) = (["server.global.nomad".to_owned()], "drover://machine/both/99999/default/m9");
    authority::cluster::leaf(key, key.public(), &names, uri, 0..enrollment::now() + 3_600).unwrap()
}

async fn connect(server: &Machine, key: &Key) -> Connection {
    Connection::open(transport::dial(&server.rpc()).await.unwrap(), &self_signed(key), &key.to_pem())
        .await
        .unwrap()
}

async fn enroll(server: &Machine, key: &Key, request: &Request) -> Response {
    let mut stream = connect(server, key).await.into_stream();
    wire::send(&mut stream, request).await.unwrap();
    wire::receive(&mut stream, wire::RESPONSE_BYTES_MAX).await.unwrap()
}

fn joining(token: &str, name: &str, now: i64) -> Request {
    let join = Join { secret: Some(token.parse::<Token>().unwrap().secret), name: name.to_owned(), now };
    Request {
        join: Some(join),
        names: vec!["server.global.nomad".to_owned(), "192.0.2.1".to_owned()],
        ..Request::default()
    }
}

async fn assert_reaches(server: &Machine, name: &str, caller: &Transport, expected: impl Fn(&str) -> Call) {
    let channel = caller.channel(&server.rpc(), Lane::Requests).unwrap();
    for path in methods() {
        assert_eq!(call(&channel, &path).await, expected(path.rsplit('/').next().unwrap()), "{name}: {path}");
    }
    for (topic, like) in [(Topic::Raft, "InstallSnapshot"), (Topic::Relay, "Forward")] {
        if expected(like) != Call::Handled {
            let connection = PeerConnection::open(caller.clone(), server.rpc(), topic);
            assert!(
                !connection.ask(proto::v1::Subject::Unspecified, Default::default()).await.unwrap_err().sent,
                "{name}"
            );
        }
    }
}

/// The first bytes of a gRPC call: HTTP/2's preface, empty settings, and the headers of a POST.
fn grpc_call(path: &str) -> Vec<u8> {
    let headers = [&[0x83, 0x86, 0x04, path.len() as u8], path.as_bytes()].concat();
    let frames = [0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, headers.len() as u8, 1, 5, 0, 0, 0, 1];
    [&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], &frames, &headers].concat()
}

#[tokio::test]
async fn a_caller_without_a_certificate_can_only_join_or_renew() {
    let (fleet, node) = (Fleet::of(&[]), Machine::new("node"));
    let (server, stranger) = (&fleet.machines[0], Key::from_secret(b"stranger"));
    node.join(&server.rpc(), &fleet.token("")).unwrap();
    assert_reaches(server, "a server", &caller(&server.dir()), |_| Call::Handled).await;
    assert_reaches(server, "no TLS", &Transport::default(), |_| Call::NoConnection).await;
    let member = node.dir().key().unwrap();
    fs::write(node.dir().cert_file(), self_signed(&member)).unwrap();
    assert_reaches(server, "self-signed", &caller(&node.dir()), |_| Call::NoConnection).await;

    let greetings = [b"drover\x01\x01".to_vec(), b"drover\x01\x02".to_vec()];
    for bytes in methods().iter().map(|path| grpc_call(path)).chain(greetings) {
        let mut stream = connect(server, &stranger).await.into_stream();
        stream.write_all(&bytes).await.unwrap();
        let response: Response = wire::receive(&mut stream, 1_000).await.unwrap();
        assert_eq!(response.err(), Some(Refusal::Denied("the message is longer than 8192 bytes".to_owned())));
        assert_eq!(stream.read(&mut [0]).await.unwrap(), 0);
    }
    let renewal = Request::default();
    assert_eq!(enroll(server, &stranger, &renewal).await.err(), Some(Refusal::NoMember));
    assert!(!fleet.run("operator api -X GET /v1/operator/attention").contains("The servers refuse"));
    eventually("the rate is limited", async || {
        let responses = futures::future::join_all((0..20).map(|_| enroll(server, &stranger, &renewal))).await;
        responses.iter().any(|response| matches!(response, Err(Refusal::Unavailable(_))))
    })
    .await;
    server.await_log("too many requests");
    assert!(
        enroll(server, &member, &renewal).await.is_ok(),
        "strangers at its address keep a member from renewing"
    );
}

#[tokio::test]
async fn neither_the_token_nor_the_certificate_of_a_node_yields_a_servers() {
    let (fleet, node) = (Fleet::of(&[]), Machine::new("server.global.nomad"));
    let (server, token) = (&fleet.machines[0], fleet.token(""));
    let altered = Token { role: MachineRole::Both, ..token.parse().unwrap() }.reveal();
    fails(node.join(&server.rpc(), &altered), "with the role node");
    let asks = joining(&token, &node.name, enrollment::now());
    for request in [Request { join: None, ..asks.clone() }, asks] {
        let granted = enroll(server, &node.dir().key().unwrap(), &request).await.unwrap();
        assert_eq!((granted.backup_key, &granted.grant.names[..]), (None, &["127.0.0.1".to_owned()][..]));
        node.dir().store(&granted.grant).unwrap();
        let expected =
            |method: &str| if FOR_CLIENTS.contains(&method) { Call::Handled } else { Call::Denied };
        assert_reaches(server, "a node", &caller(&node.dir()), expected).await;
    }

    // A node that poses as a server gets no token.
    let (listener, posing) =
        (tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap(), Transport::default());
    let [ca_file, cert_file, key_file] =
        ["ca", "cert", "key"].map(|name| format!("{}/{name}.pem", node.dir().path().display()));
    let region = "global".to_owned();
    posing
        .load(&Settings {
            managed: true,
            rpc: true,
            region,
            ca_file,
            cert_file,
            key_file,
            ..Settings::default()
        })
        .unwrap();
    let (address, of_server) = (listener.local_addr().unwrap().to_string(), fleet.token("-role=both"));
    let victim = std::thread::spawn(move || Machine::new("victim").join(&address, &of_server));
    let (tcp, from) = listener.accept().await.unwrap();
    let mut stream = transport::Acceptor::new(posing, transport::Port::Rpc, Default::default())
        .accept(tcp, from.ip())
        .await
        .unwrap();
    assert_eq!(stream.read(&mut [0]).await.unwrap_or(0), 0);
    fails(victim.join().unwrap(), "is not a server of this cluster");

    fleet.write("nodes.hcl", "node { policy = \"write\" }\noperator { policy = \"write\" }");
    fleet.run("acl policy apply nodes nodes.hcl");
    let limited = fleet.run("acl token create -policy nodes -t {{.SecretID}}");
    fleet.run(&format!("cluster token create -token {limited}"));
    for line in ["token create -role=server", "token create -role=both", "ca rotate", "remove m0"] {
        fails(fleet.attempt(&format!("cluster {line} -token {limited}")), "Permission denied");
    }
}

#[tokio::test]
async fn the_key_of_the_ca_makes_no_member() {
    let (first, node) = (Machine::new("m0"), Machine::new("node"));
    first.set_up("init").output().unwrap();
    let stolen = first.dir().founding().unwrap().unwrap();
    let fleet = Fleet::on(first, "720h", &[]);
    node.join(&fleet.machines[0].rpc(), &fleet.token("")).unwrap();
    let issuer = Issuer { ca: &stolen.ca, region: "global", servers: Vec::new(), now: enrollment::now() };
    let keys = [node.dir().key().unwrap(), Key::from_secret(b"thief")];
    for (key, join_index) in [(&keys[0], 1), (&keys[1], 1), (&keys[1], u64::MAX)] {
        let claimed =
            model::machine::Machine { role: MachineRole::Server, join_index, ..node.grant().machine };
        let forged =
            issuer.sign(issuer.draft(&claimed, &[]), key.public(), |_| Some(stolen.ca_secret.clone().into()));
        node.dir().store(&forged.unwrap()).unwrap();
        fs::write(node.dir().key_file(), key.to_pem()).unwrap();
        assert_reaches(&fleet.machines[0], "forged", &caller(&node.dir()), |_| Call::NoConnection).await;
    }
}

#[tokio::test]
async fn a_removed_machine_is_refused_at_once_and_its_key_stays_out() {
    let (fleet, node) = (Fleet::of(&[]), Machine::new("node"));
    let (server, token, method) = (&fleet.machines[0], fleet.token(""), "/drover.v1.Server/Identify");
    let rows = |file| {
        fleet.run(&format!("operator snapshot save {file}"));
        let state: serde_json::Value =
            serde_json::from_str(&fleet.run(&format!("operator snapshot state {file}"))).unwrap();
        ["Cluster CA", "Machines"].map(|table| state.get(table).unwrap().clone())
    };
    let before = rows("before.snap");
    node.join(&server.rpc(), &token).unwrap();
    let open = caller(&node.dir()).channel(&server.rpc(), Lane::Requests).unwrap();
    assert_eq!(call(&open, method).await, Call::Handled);
    fleet.run("cluster remove node");
    assert_reaches(server, "removed", &caller(&node.dir()), |_| Call::NoConnection).await;
    eventually("its open connection ends", async || call(&open, method).await == Call::NoConnection).await;
    fails(node.join(&server.rpc(), &token), "no longer a member");
    assert_eq!(rows("after.snap"), before);

    let fresh = fleet.token("");
    fails(node.join_by_force(&server.rpc(), &fresh), "its key stays out");
    // This request has no certificate of the cluster, so only the record of the key tells.
    let asked =
        enroll(server, &node.dir().key().unwrap(), &joining(&fresh, "other", enrollment::now())).await;
    assert_eq!(asked.err(), Some(Refusal::Denied(MachineRefusal::RemovedKey.to_string())));
    assert!(!node.join(&server.rpc(), &fresh).unwrap_err().contains("-force"));
    node.reset().unwrap();
    node.join(&server.rpc(), &fresh).unwrap();
}

#[tokio::test]
async fn a_wrong_clock_is_named_with_both_times_and_a_small_skew_does_no_harm() {
    let (fleet, key) = (Fleet::of(&[]), Key::from_secret(b"late"));
    let (server, token) = (&fleet.machines[0], fleet.token(""));
    let refusal = enroll(server, &key, &joining(&token, "late", 86_400)).await.err().unwrap();
    let text = enrollment::Error::from(refusal).to_string();
    assert!(
        text.starts_with("this machine's clock says 1970-01-02T00:00:00Z, but the server's says 2"),
        "{text}"
    );
    let behind = enrollment::now() - 400;
    let chain = enroll(server, &key, &joining(&token, "late", behind)).await.unwrap().grant.chain_pem;
    let starts = x509_parser::pem::Pem::iter_from_buffer(chain.as_bytes())
        .map(|pem| pem.unwrap().parse_x509().unwrap().validity().not_before.timestamp());
    assert!(starts.max().unwrap() < behind);
}
