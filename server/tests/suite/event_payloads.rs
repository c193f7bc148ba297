//! The payload of an event. No request can store an object that fails to encode, so this begins at the encoder.

use std::collections::BTreeMap;

use server::http::handlers::events::line::payload_of;
use server::json_cache::encoded;

use crate::catch_panic::Log;

#[test]
fn an_event_loses_its_payload_only_with_a_line_in_the_log() {
    let log = Log::default();
    let writer = log.clone();
    let subscriber = tracing_subscriber::fmt().with_writer(move || writer.clone()).finish();
    tracing::subscriber::with_default(subscriber, || {
        assert_eq!(payload_of("Node", encoded(&1), true).unwrap(), br#""Payload":{"Deleted":true,"Node":1}"#);
        let with_a_list_as_key = BTreeMap::from([([1], 1)]);
        assert_eq!(payload_of("Job", encoded(&with_a_list_as_key), false), None);
    });
    let log = String::from_utf8(log.0.lock().unwrap().clone()).unwrap();
    assert!(log.lines().count() == 1 && log.contains("an event is sent without its Job"), "{log}");
}
