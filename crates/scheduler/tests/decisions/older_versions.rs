//! Replacements that keep the old version while canaries wait for their promotion.

use serde_json::json;

use crate::fixtures::job;
use crate::play::Play;
use crate::request;

#[test]
fn replacements_on_one_node_get_different_ports() {
    let mut play = Play::default();
    play.command("node n1");
    for words in ["web count=2 canary=1", "web count=2 canary=1 env=2"] {
        let mut request = request::job(words);
        request["TaskGroups"][0]["Networks"] = json!([{"DynamicPorts": [{"Label": "http"}]}]);
        play.cluster.register(job(&request).unwrap());
        play.command("healthy all");
    }
    play.command("node n2");
    let decided = play.command("down n1");
    assert_eq!(["on n2 v0", "on n2 v1"].map(|placed| decided.matches(placed).count()), [2, 1], "{decided}");
    play.check();
}
