//! A job waits for room with the priority that it has now.

use model::{EvalStatus, Evaluation};
use serde_json::json;
use state::Command;

use crate::fixtures::{job, with_one_node};

#[test]
fn an_evaluation_of_an_earlier_version_hands_on_the_present_priority() {
    for (before, now) in [(90, 10), (10, 90)] {
        let task = json!({"Name": "t", "Driver": "raw_exec", "Resources": {"MemoryMB": 1 << 24}});
        let groups = json!([{"Name": "g", "Tasks": [task]}]);
        let large =
            |priority| job(&json!({"ID": "large", "Priority": priority, "TaskGroups": groups})).unwrap();
        let mut cluster = with_one_node();
        cluster.register(large(before));
        let blocked = cluster.state.evals().find(|eval| eval.status == EvalStatus::Blocked).unwrap();
        let woken = Evaluation { status: EvalStatus::Pending, ..Evaluation::clone(blocked) };
        cluster.apply(Command::UpdateEvals { tenure: 1, evals: vec![woken.clone()] });
        cluster.submit(large(now));
        let decision = cluster.decide(&woken);
        assert_eq!((decision.eval.status, decision.blocked.unwrap().priority), (EvalStatus::Complete, now));
    }
}
