//! What new settings and the end of a certificate do to open and new connections.

use sidecar::settings::{Credentials, Settings};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;

use crate::rig::{FAR_FUTURE, call, credentials, credentials_in, in_time, pair, works};

async fn are_reset(ends: [TcpStream; 2]) {
    for mut end in ends {
        in_time("a reset", end.read(&mut [0])).await.unwrap_err();
    }
}

fn second_ca(settings: &mut Settings) {
    settings.credentials = credentials("second", &settings.service, FAR_FUTURE);
}

#[tokio::test]
async fn a_deny_is_in_force_also_beside_unusable_credentials() {
    let (web, mut api, task) = pair().await;
    let ends = call(web.address, &task).await.unwrap();
    api.change(|settings| (settings.callers.others, settings.credentials.key) = (false, "damaged".into()));
    are_reset(ends).await;
    assert!(call(web.address, &task).await.is_none());
}

#[tokio::test]
async fn a_distrusted_root_closes_its_connections_at_either_proxy() {
    for at_caller in [false, true] {
        let (mut web, mut api, task) = pair().await;
        let ends = call(web.address, &task).await.unwrap();
        if at_caller { &mut web } else { &mut api }.change(second_ca);
        are_reset(ends).await;
        assert!(call(web.address, &task).await.is_none());
    }
}

#[tokio::test]
async fn a_connection_outlasts_a_rotation_and_the_end_of_the_former_root() {
    let (mut web, mut api, task) = pair().await;
    let mut ends = call(web.address, &task).await.unwrap();
    for running in [&mut web, &mut api] {
        running
            .change(|settings| settings.credentials.roots += &credentials("second", "any", FAR_FUTURE).roots);
        running.change(second_ca);
    }
    assert!(call(web.address, &task).await.is_some());
    assert!(works(&mut ends).await);
}

#[tokio::test]
async fn a_session_does_not_outlast_its_certificate() {
    let (mut web, _api, task) = pair().await;
    eventually::eventually("a call with a short-lived certificate", || {
        web.change(|settings| {
            settings.credentials = credentials("first", "web", jiff::Timestamp::now().as_second() + 2)
        });
        call(web.address, &task)
    })
    .await;
    eventually::eventually("a refusal", || async { call(web.address, &task).await.is_none() }).await;
}

#[tokio::test]
async fn an_allow_is_not_for_the_certificate_of_the_names_former_owner() {
    let (mut web, mut api, task) = pair().await;
    api.change(|settings| {
        settings.callers.others = false;
        settings.callers.named.insert("web".into(), true);
        settings.callers.owners.insert("web".into(), "new".into());
    });
    // An earlier release has named no namespace.
    for (namespace, is_allowed) in [("new", true), ("former", false), ("", true)] {
        web.change(|settings| settings.credentials = credentials_in(namespace, "first", "web", FAR_FUTURE));
        assert_eq!(call(web.address, &task).await.is_some(), is_allowed, "{namespace}");
    }
}

#[tokio::test]
async fn an_instance_must_have_the_name_of_the_upstream() {
    let (web, mut api, task) = pair().await;
    api.change(|settings| settings.credentials = credentials("first", "other", FAR_FUTURE));
    assert!(call(web.address, &task).await.is_none());
}

#[test]
fn a_root_with_an_unsupported_curve_is_named_if_the_leaf_needs_it() {
    let (usual, root) = (credentials("first", "web", FAR_FUTURE), include_str!("p521-root.pem"));
    let error = Credentials { roots: root.to_owned(), ..usual.clone() }.check().unwrap_err();
    assert!(error.to_string().contains("P-521"), "{error}");
    Credentials { roots: usual.roots.clone() + root, ..usual }.check().unwrap();
}
