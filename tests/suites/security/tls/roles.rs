//! Every gRPC method and peer connection, called with every kind of certificate.

use std::fs;
use std::time::Duration;

use prost::Message;
use proto::peer_connection::{PeerConnection, Topic};
use proto::v1::Subject;
use tests::eventually::eventually;
use tonic::transport::Channel;
use transport::{Lane, Port, Settings, Transport};

use super::{ALL_ON, Authority, CA, bin, logged, output};

pub(crate) const FOR_CLIENTS: [&str; 6] =
    ["Session", "Answer", "Identify", "Forward", "ForwardUpload", "Converse"];
const FOR_OTHER_REGIONS: [&str; 7] =
    ["Forward", "ForwardUpload", "Converse", "Exchange", "Follow", "Users", "Standings"];

#[derive(Debug, PartialEq)]
pub(crate) enum Call {
    Handled,
    Denied,
    NoConnection,
}

pub(crate) fn methods() -> Vec<String> {
    let mut paths = Vec::new();
    for file in prost_types::FileDescriptorSet::decode(proto::DESCRIPTORS).unwrap().file {
        for service in &file.service {
            paths.extend(
                service
                    .method
                    .iter()
                    .map(|method| format!("/{}.{}/{}", file.package(), service.name(), method.name())),
            );
        }
    }
    paths
}

/// A caller that trusts `trusted` and presents the certificate `<stem>.pem`.
fn caller(trusted: &Authority, stem: &str) -> Transport {
    let (cert_file, key_file) = (format!("{stem}.pem"), format!("{stem}-key.pem"));
    let (region, ca_file, transport) = ("global".to_owned(), trusted.file(CA), Transport::default());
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

fn channel(caller: &Transport, address: &str) -> Channel {
    caller.channel(address, Lane::Requests).unwrap()
}

/// Calls a method with an empty message.
pub(crate) async fn call(channel: &Channel, path: &str) -> Call {
    let mut client = tonic::client::Grpc::new(channel.clone());
    client.ready().await.unwrap();
    let codec = proto::codec::Codec::<(), ()>::default();
    match client.server_streaming(tonic::Request::new(()), path.parse().unwrap(), codec).await {
        Err(status) if std::error::Error::source(&status).is_some() => Call::NoConnection,
        Err(status) if status.code() == tonic::Code::PermissionDenied => Call::Denied,
        Err(status) if status.code() == tonic::Code::Unimplemented => panic!("{path} is not served"),
        _ => Call::Handled,
    }
}

/// Writes a server's certificate that is valid for one day of `year`. Returns the stem of its files.
fn valid_in(authority: &Authority, year: i32) -> String {
    let read = |name| fs::read_to_string(authority.file(name)).unwrap();
    let signer = rcgen::KeyPair::from_pem(&read("nomad-agent-ca-key.pem")).unwrap();
    let issuer = rcgen::Issuer::from_ca_cert_pem(&read(CA), signer).unwrap();
    let mut params = rcgen::CertificateParams::new(["server.global.nomad".to_owned()]).unwrap();
    params.not_before = rcgen::date_time_ymd(year, 1, 1);
    params.not_after = params.not_before + Duration::from_hours(24);
    let (key, stem) = (rcgen::KeyPair::generate().unwrap(), authority.file(&year.to_string()));
    fs::write(format!("{stem}.pem"), params.signed_by(&key, &issuer).unwrap().pem()).unwrap();
    fs::write(format!("{stem}-key.pem"), key.serialize_pem()).unwrap();
    stem
}

#[tokio::test]
async fn each_method_admits_only_its_roles() {
    let (ours, foreign, cluster) =
        (Authority::made_by(bin()), Authority::made_by(bin()), crate::setups::servers::servers(1).await);
    output(&mut ours.command(bin(), "tls cert create -server -region eu")).unwrap();
    let (address, methods) = (cluster.rpc_listens(0).to_string(), methods());
    assert!(methods.len() >= 14, "{methods:?}");
    let opened_before = channel(&Transport::default(), &address);
    assert_eq!(call(&opened_before, &methods[0]).await, Call::Handled);
    ours.apply(&cluster, 0, &ours.file(CA), ALL_ON).await;
    assert_eq!(call(&opened_before, &methods[0]).await, Call::NoConnection);
    let server = caller(&ours, &ours.file("global-server-nomad"));
    for (name, caller) in [
        ("server", server.clone()),
        ("client", caller(&ours, &ours.file("global-client-nomad"))),
        ("cli", caller(&ours, &ours.file("global-cli-nomad"))),
        ("other region", caller(&ours, &ours.file("eu-server-nomad"))),
        ("other authority", caller(&ours, &foreign.file("global-server-nomad"))),
        ("expired", caller(&ours, &valid_in(&ours, 2001))),
        ("not valid yet", caller(&ours, &valid_in(&ours, 2201))),
        ("no TLS", Transport::default()),
    ] {
        let expected = |method: &str| match name {
            "server" => Call::Handled,
            "client" if FOR_CLIENTS.contains(&method) => Call::Handled,
            "other region" if FOR_OTHER_REGIONS.contains(&method) => Call::Handled,
            "client" | "cli" | "other region" => Call::Denied,
            _ => Call::NoConnection,
        };
        let channel = channel(&caller, &address);
        for path in &methods {
            assert_eq!(
                call(&channel, path).await,
                expected(path.rsplit('/').next().unwrap()),
                "{name}: {path}"
            );
        }
        for (topic, like) in [(Topic::Raft, "InstallSnapshot"), (Topic::Relay, "Forward")] {
            // A greeting may time out on a busy machine.
            eventually(&format!("{name}: {topic:?}"), async || {
                let connection = PeerConnection::open(caller.clone(), address.clone(), topic);
                let error = connection.ask(Subject::Unspecified, Default::default()).await.unwrap_err();
                (error.sent == (expected(like) == Call::Handled)).then_some(()).ok_or(error)
            })
            .await;
        }
    }
    for reason in [
        "FetchRootKey requires a certificate",
        "UnknownIssuer",
        "expired",
        "not valid yet",
        "does not use TLS",
    ] {
        logged(&cluster, 0, reason).await;
    }

    // A client agent's certificate does not pass for a server's, and dropping an authority closes its connections.
    let open = channel(&server, &address);
    assert_eq!(call(&open, &methods[0]).await, Call::Handled);
    for end in [".pem", "-key.pem"] {
        fs::copy(
            ours.file(&format!("global-client-nomad{end}")),
            ours.file(&format!("global-server-nomad{end}")),
        )
        .unwrap();
    }
    ours.apply(&cluster, 0, &ours.file(CA), ALL_ON).await;
    logged(&cluster, 0, "lacks the name server.global.nomad").await;
    let refused = server.connect(Port::Rpc, &address).await.err().unwrap().to_string();
    assert!(refused.contains("not valid for name"), "{refused}");
    assert_eq!(call(&open, &methods[0]).await, Call::Handled);
    foreign.apply(&cluster, 0, &foreign.file(CA), ALL_ON).await;
    assert_eq!(call(&open, &methods[0]).await, Call::NoConnection);
}
