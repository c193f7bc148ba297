//! Callers take turns at work that needs a thread for long.

use std::sync::Arc;

use app::requests::caller::{Caller, Identity};
use app::requests::long_work::LongWork;
use app::requests::team::Team;
use futures::FutureExt;

fn holder(namespace: &str) -> Team {
    Team::Namespaces(vec![namespace.to_owned()])
}

#[test]
fn the_tokens_of_a_namespace_are_one_team() {
    let team = |rules: &str| {
        let mut caller = Caller::UNCHECKED;
        caller.identity = Identity::Token(Arc::default());
        caller.rights = acl::Rights::of(&[acl::Policy::parse(rules).unwrap()]);
        caller.team()
    };
    assert_eq!(team(r#"namespace "a" { policy = "read" }"#), holder("a"));
    assert_eq!(
        team("namespace \"a\" { policy = \"write\" }\nnamespace \"*\" { policy = \"read\" }"),
        holder("a")
    );
    assert_eq!(team(r#"namespace "a" { policy = "deny" }"#), Team::Namespaces(Vec::new()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_future_leaves_its_thread_to_others_and_has_no_turn_while_it_waits() {
    let (room, (wake, woken)) = (Arc::new(LongWork::new(2, 1)), tokio::sync::oneshot::channel());
    let work = Box::pin({
        let room = room.clone();
        async move {
            let (end, ended) = std::sync::mpsc::channel();
            runtime::task::spawn(async move {
                end.send(room.turn(&holder("busy")).now_or_never().is_none()).unwrap();
                room.turn(&holder("busy")).await;
                wake.send(()).unwrap();
            });
            let had_the_turn = ended.recv().unwrap();
            had_the_turn && woken.await.is_ok()
        }
    });
    assert!(runtime::task::spawn(async move { room.in_turns(&holder("busy"), work).await }).await.unwrap());
}

#[tokio::test]
async fn a_caller_waits_behind_its_own_work_and_leaves_room_for_others() {
    let (room, busy) = (LongWork::new(2, 1), holder("busy"));
    let (end, ended) = std::sync::mpsc::channel();
    // This test has one thread, and the request is dropped as when its caller leaves.
    assert!(room.turn(&busy).await.run(move || Ok(ended.recv())).now_or_never().is_none());
    let mut next = Box::pin(room.turn(&busy));
    assert!((&mut next).now_or_never().is_none());
    let other = room.turn(&holder("other")).now_or_never();
    assert!(other.is_some() && room.turn(&holder("third")).now_or_never().is_none());
    end.send(()).unwrap();
    next.await;
}
