//! A list of intentions never allows more than it says.

use serde_json::{Value, json};

use super::*;

fn allowed_after(response: Value) -> (bool, [bool; 4]) {
    let mut settings = Settings { service: "db".into(), ..Settings::default() };
    let reply = Reply { json: response.to_string(), allows_unmatched: true };
    let is_taken = take(&[Part::Callers], vec![Some(Ok(reply))], &[], &mut settings).is_ok();
    (is_taken, ["web", "shop", "far", "admin"].map(|name| settings.callers.allow(name)))
}

#[test]
fn precedence_decides_in_any_order_and_http_rules_deny() {
    let intentions = json!({"db": [
        {"SourceName": "admin", "DestinationName": "*", "Action": "allow"},
        {"SourceName": "*", "DestinationName": "db", "Action": "deny"},
        {"SourceName": "web", "DestinationName": "db", "Permissions": [{"Action": "allow"}]},
        {"SourceName": "shop", "DestinationName": "db", "Action": "allow"},
        {"SourceName": "far", "DestinationName": "db", "SourcePeer": "partner", "Action": "allow"},
    ]});
    assert_eq!(allowed_after(intentions), (true, [false, true, false, false]));
    assert_eq!(allowed_after(json!({"db": []})), (true, [true; 4]));
}

#[test]
fn a_list_that_cannot_be_decoded_allows_no_caller() {
    let lists =
        [json!(null), json!("deny"), json!({}), json!([7]), json!([{"Source": "web", "Action": "deny"}])];
    for response in [json!(null), json!({}), json!({"other": []})]
        .into_iter()
        .chain(lists.map(|list| json!({"db": list})))
    {
        assert_eq!(allowed_after(response.clone()), (false, [false; 4]), "{response}");
    }
}
