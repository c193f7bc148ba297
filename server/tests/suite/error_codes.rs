//! The codes of errors, and the sentences that stand for them in the answers of Nomad and of earlier releases.

use app::requests::error::ApiError;
use model::ErrorCode;
use state::Refusal;

#[test]
fn an_error_is_recognized_by_its_header() {
    let version = Refusal::UnknownVersion { job: "web".into(), namespace: "default".into(), version: 7 };
    for (error, status, name) in [
        (ApiError::NoLeader, 500, "no-leader"),
        (ApiError::OutcomeUnknown("No cluster leader".into()), 500, "outcome-unknown"),
        (ApiError::Lacks("node:read".into()), 403, "permission-denied"),
        (ApiError::acls_disabled(), 400, "acls-disabled"),
        (Refusal::JobExists.into(), 500, "job-index-conflict"),
        (ApiError::from(version).into_mistake(), 400, "unknown-job-version"),
    ] {
        let mut response = error.into_response();
        assert_eq!(response.status, status);
        assert_eq!(response.error_code().as_str(), name);
        assert_eq!(response.headers.remove(ErrorCode::HEADER).unwrap(), name);
    }
}

#[test]
fn the_text_counts_only_without_a_code() {
    for (text, name) in [
        ("rpc error: rpc error: No cluster leader", "no-leader"),
        ("Permission denied", "permission-denied"),
        ("ACL support disabled", "acls-disabled"),
        ("Enforcing job modify index 0: job already exists", "job-index-conflict"),
        ("job \"web\" version 7 not found", "unknown-job-version"),
        ("Started with empty directories: the node is gone", "disk-not-migrated"),
        ("No path to node", "no-path-to-node"),
        ("can't force run non-tracked job \"web\" (default)", "periodic-inactive"),
        ("job \"No cluster leader\" not found", "other"),
    ] {
        assert_eq!(ErrorCode::of(None::<&str>, text).as_str(), name);
        assert_eq!(ErrorCode::of(Some(name), "other words").as_str(), name);
        assert_eq!(ErrorCode::of(Some("of-a-later-release"), text), ErrorCode::Other);
    }
}
