//! The command line's TLS flags and `tls` commands, wrong settings, and Nomad's own certificates and commands.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use require::require;

use super::{ALL_ON, Authority, CA, bin, https, logged, output};

#[tokio::test]
async fn flags_work_and_errors_say_what_is_wrong() {
    let (ours, foreign, cluster) =
        (Authority::made_by(bin()), Authority::made_by(bin()), crate::setups::servers::servers(1).await);
    assert_eq!(
        fs::metadata(ours.file("nomad-agent-ca-key.pem")).unwrap().permissions().mode() & 0o777,
        0o600
    );
    assert!(ours.ask(&cluster, 0, "status").unwrap_err().contains("HTTP response to HTTPS client"));
    ours.apply(&cluster, 0, &ours.file(CA), ALL_ON).await;
    let (other_ca, plain) = (foreign.file(CA), cluster.address(0));
    for (words, expected) in [
        ("server members", Ok("alive")),
        ("server members -tls-server-name server.global.nomad", Ok("alive")),
        (&format!("server members -ca-cert {other_ca} -tls-skip-verify"), Ok("alive")),
        (&format!("status -ca-cert {other_ca}"), Err("signed by unknown authority")),
        (&format!("status -address {plain}"), Err("HTTP request to an HTTPS server")),
        ("status -tls-server-name other", Err("not valid for name")),
        ("status -ca-cert absent.pem", Err("Error loading CA File: absent.pem")),
        ("status -client-key global-client-nomad-key.pem", Err("cannot be used with")),
        (
            "tls cert info global-server-nomad.pem",
            Ok("[server.global.nomad localhost]\nIP Addresses   [127.0.0.1]"),
        ),
        ("tls ca create -domain shop -name-constraint", Ok("shop-agent-ca.pem")),
        ("tls ca info shop-agent-ca.pem", Ok("[shop localhost nomad]")),
        ("tls ca info nomad-agent-ca-key.pem", Err("no PEM certificate")),
        ("tls ca create", Err("'nomad-agent-ca.pem' already exists")),
        ("tls cert create -cli -days 0", Err("-days must be")),
        ("tls cert create -cli -region ../up", Err("not a valid DNS name")),
        ("tls cert create -cli -key shop-agent-ca-key.pem", Err("is not the key of")),
    ] {
        match (ours.ask(&cluster, 0, words), expected) {
            (Ok(text), Ok(part)) | (Err(text), Err(part)) if text.contains(part) => {}
            other => panic!("{words}: {other:?}"),
        }
    }
    let mut bare = ours.command(bin(), "server members -ca-path .");
    bare.env_clear().env("NOMAD_ADDR", https(&cluster, 0));
    let refused = output(&mut bare).unwrap_err();
    assert!(refused.contains("certificate required"), "{refused}");
    for (line, reason) in [
        ("tls_min_version = \"ssl\"", "neither tls12"),
        ("tls_cipher_suites = \"A\"", "unsupported TLS cipher"),
    ] {
        ours.apply(&cluster, 0, "", &format!("http = true\n{line}")).await;
        logged(&cluster, 0, reason).await;
    }
    ours.apply(
        &cluster,
        0,
        "",
        "http = true\ntls_cipher_suites = \"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305\"",
    )
    .await;
    assert!(output(&mut bare).unwrap().contains("alive"));
}

#[tokio::test]
async fn nomads_certificates_and_commands_work() {
    let nomad = Path::new("nomad");
    if !require("nomad", Command::new(nomad).arg("-h").output().is_ok()) {
        return;
    }
    let cluster = crate::setups::servers::servers(1).await;
    for (maker, other) in [(nomad, bin()), (bin(), nomad)] {
        let authority = Authority::made_by(maker);
        for name in ["global-cli-nomad.pem", "global-cli-nomad-key.pem"] {
            fs::remove_file(authority.file(name)).unwrap();
        }
        output(&mut authority.command(other, "tls cert create -cli")).unwrap();
        authority.apply(&cluster, 0, &authority.file(CA), ALL_ON).await;
        for program in [maker, other] {
            let members =
                output(authority.command(program, "server members").env("NOMAD_ADDR", https(&cluster, 0)));
            assert!(members.unwrap().contains("alive"));
        }
    }
}
