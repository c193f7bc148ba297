//! The topics of the event stream.

use std::collections::BTreeMap;

use app::requests::message::Request;
use server::http::handlers::events::subscription::topics;

fn asked(query: &str) -> Result<BTreeMap<String, Vec<String>>, String> {
    let target = format!("/v1/event/stream?{query}");
    let headers = http::HeaderMap::new();
    topics(&Request::new(http::Method::GET, &target, headers, bytes::Bytes::new(), 0))
}

#[test]
fn topics_are_read_as_documented() {
    let topics = asked("topic=Job:a&topic=Job:b&topic=Node").unwrap();
    assert_eq!(topics["Job"], ["a", "b"]);
    assert_eq!(topics["Node"], ["*"]);
    assert_eq!(asked("index=1").unwrap()["*"], ["*"]);
    assert_eq!(asked("topic=Job:a:b"), Err("Invalid key value pair for topic, topic: Job:a:b".into()));
}
