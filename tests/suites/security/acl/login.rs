//! Logins with the command line, against the test's own provider.

use std::process::Stdio;

use serde_json::json;
use tokio::io::{AsyncBufReadExt, BufReader};

use super::{CLIENT, World};
use crate::setups::provider;

pub(super) async fn by_jwt_and_oidc(world: &World) {
    let issuer = provider::start(provider::Habits::Usual);
    let config = json!({
        "OIDCDiscoveryURL": issuer, "JWKSURL": format!("{issuer}/keys"), "SigningAlgs": ["EdDSA"],
        "OIDCClientID": "drover", "OIDCClientSecret": provider::CLIENT_SECRET, "OIDCEnablePKCE": true,
        "AllowedRedirectURIs": ["http://127.0.0.1:4649/oidc/callback"], "BoundAudiences": ["drover"],
        "ListClaimMappings": { "/groups": "teams" },
    });
    world.run("acl role create -name dev -policy shell");
    for kind in ["JWT", "OIDC"] {
        world.run(&format!("acl auth-method create -name {kind} -type {kind} -token-locality local -max-token-ttl 1h -config {config}"));
        world.run(&format!("acl binding-rule create -auth-method {kind} -selector dev\tin\tlist.teams -bind-type role -bind-name dev"));
    }
    // This writes the redacted secret back.
    assert!(world.run("acl auth-method update -default OIDC").contains("= redacted"));

    let jwt =
        |audience, group, from_now| provider::sign(json!({ "aud": audience, "groups": [group] }), from_now);
    let slightly_early = jwt("drover", "dev", 30);
    assert!(
        world
            .run(&format!("login -method JWT -login-token {slightly_early}"))
            .starts_with("Successfully logged in")
    );
    for (token, status, reason) in [
        (jwt("other", "dev", 0), 401, "invalid audience"),
        (jwt("drover", "dev", 900), 401, "not yet valid"),
        (jwt("drover", "devious", 0), 400, "no role or policy"),
    ] {
        let answer = world
            .ask(CLIENT, "", "PUT /v1/acl/login", &json!({ "AuthMethodName": "JWT", "LoginToken": token }))
            .await;
        assert!(answer.0 == status && world.logged(reason), "{answer:?}");
    }
    let secret = in_a_browser(world).await;
    world.answers(1, &secret, "GET /v1/jobs", 200, "payroll").await;
    world.canaries.borrow_mut().extend([secret, slightly_early, provider::CLIENT_SECRET.to_owned()]);

    let mut login =
        json!({ "AuthMethodName": "OIDC", "ClientNonce": "n", "RedirectURI": "http://127.0.0.1:4649/other" });
    assert_eq!(world.ask(0, "", "PUT /v1/acl/oidc/auth-url", &login).await.0, 400);
    login["RedirectURI"] = config["AllowedRedirectURIs"][0].clone();
    let url = world.put("/v1/acl/oidc/auth-url", login.clone()).await;
    login["State"] = api::query::Params::parse(url["AuthURL"].as_str().unwrap()).get("state").into();
    (login["ClientNonce"], login["Code"]) = ("another".into(), "n".into());
    assert_eq!(world.ask(0, "", "PUT /v1/acl/oidc/complete-auth", &login).await.0, 401);

    let mut config = config;
    config["OIDCDiscoveryURL"] = provider::start(provider::Habits::Rare).into();
    world.run(&format!("acl auth-method update -config {config} OIDC"));
    world
        .answers(
            CLIENT,
            &world.root,
            "GET /v1/acl/auth-method/OIDC",
            200,
            config["OIDCDiscoveryURL"].as_str().unwrap(),
        )
        .await;
    let secret = in_a_browser(world).await;
    world.answers(1, &secret, "GET /v1/jobs", 200, "payroll").await;
}

/// Runs `login` and visits the address that it prints. Returns the token's secret.
async fn in_a_browser(world: &World) -> String {
    let callback = format!("127.0.0.1:{}", tests::reserve::free_ports(1).unwrap()[0]);
    let mut command = tokio::process::Command::new(tests::bin());
    command.args(["login", "-oidc-callback-addr", &callback, "-t", "{{.SecretID}}"]);
    // With this PATH, the command finds no browser of the developer's.
    command.env("PATH", world.cluster.dir()).env("NOMAD_ADDR", world.cluster.address(CLIENT));
    let mut login = command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(login.stderr.as_mut().unwrap()).read_line(&mut line).await.unwrap();
    let _idle = std::net::TcpStream::connect(&callback).expect(&line);
    reqwest::get(line.trim().rsplit(' ').next().unwrap()).await.unwrap();
    let output = login.wait_with_output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}
