//! Ids and their prefixes in requests.

use app::requests::error::ApiError;
use server::http::lookup::{begins, id, prefix};
use uuid::Uuid;

#[test]
fn invalid_ids_and_prefixes_get_nomads_errors() {
    let text = |result: Result<(), ApiError>| match result {
        Err(ApiError::Refused(text)) => text,
        other => panic!("{other:?}"),
    };
    assert_eq!(
        text(prefix("xyz", "alloc")),
        "alloc lookup failed: index error: Input (without hyphens) must be even length"
    );
    assert_eq!(
        text(prefix("zz", "node")),
        "node lookup failed: index error: Invalid UUID: encoding/hex: invalid byte: U+007A 'z'"
    );
    assert!(prefix("", "node").is_ok() && prefix("ab-cd", "node").is_ok());
    assert_eq!(
        text(id("1234", "eval").map(drop)),
        "eval lookup failed: index error: UUID must be 36 characters"
    );
    let known = Uuid::from_u64_pair(0xABCD_EF01_2345_6789, 1);
    assert!(begins(&known, "abcdef0123") && begins(&known, "ABCDEF01-23") && !begins(&known, "ab01"));
    assert_eq!(id("00000000-0000-0000-0000-000000000000", "eval"), Ok(Uuid::nil()));
}
