//! Joins, failures and returns, as one server sees them.

use controllers::directory::{Directory, FAILED_MS, HINT_MS, Rejection, Status};
use model::region::{Departure, Region, RegionServer};

fn west(cluster: &str, servers: &[&str]) -> Region {
    let server = |name: &&str| RegionServer {
        name: (*name).into(),
        rpc_addr: (*name).into(),
        ..RegionServer::default()
    };
    let servers = servers.iter().map(server).collect();
    Region { name: "west".into(), cluster_id: cluster.into(), servers, ..Region::default() }
}

fn statuses(directory: &Directory, now_ms: u64) -> Vec<Status> {
    directory.members(now_ms).map(|(.., status)| status).collect()
}

#[test]
fn a_hint_is_called_for_a_while_and_lists_nothing() {
    let (mut directory, place) = (Directory::default(), ("west".to_owned(), "a".to_owned()));
    assert!(directory.hint(place.clone(), 0) && !directory.hint(place.clone(), 1));
    assert_eq!((directory.to_call(1), directory.is_alive("west", 1)), ([place].into(), false));
    assert_eq!(directory.to_call(1 + HINT_MS), [].into());
}

#[test]
fn only_the_leader_changes_a_known_entry() {
    let mut directory = Directory::default();
    directory.heard(west("one", &["a", "b"]), "a", false, 0).unwrap();
    directory.heard(west("one", &["a", "c"]), "a", false, 1).unwrap();
    assert_eq!((directory.routes("west", 1), directory.to_call(1).len()), (vec!["a".into(), "b".into()], 3));
    directory.heard(west("one", &["a", "c"]), "c", true, 2).unwrap();
    assert_eq!(directory.routes("west", 2), ["c", "a"]);
}

#[test]
fn a_second_cluster_gets_the_name_only_when_the_first_has_failed() {
    let mut directory = Directory::default();
    directory.heard(west("one", &["a"]), "a", true, 0).unwrap();
    assert_eq!(directory.heard(west("two", &["b"]), "b", true, 1), Err(Rejection::NameTaken("one".into())));
    directory.heard(west("two", &["b"]), "b", true, FAILED_MS).unwrap();
    assert_eq!(directory.routes("west", FAILED_MS), ["b"]);
}

#[test]
fn only_a_silent_server_is_forced_out_and_it_returns_by_answering() {
    let mut directory = Directory::default();
    directory.heard(west("one", &["a"]), "a", true, 0).unwrap();
    directory.force_out("west", "a", Departure::Left, 1);
    assert_eq!(
        [statuses(&directory, 1), statuses(&directory, FAILED_MS)],
        [[Status::Alive], [Status::Failed]]
    );
    directory.force_out("west", "a", Departure::Left, FAILED_MS);
    assert_eq!(
        (statuses(&directory, FAILED_MS), directory.to_call(FAILED_MS)),
        (vec![Status::Left], [].into())
    );
    directory.force_out("west", "a", Departure::Pruned, FAILED_MS);
    let stored = directory.regions().next().unwrap().clone();
    assert_eq!(statuses(&directory, FAILED_MS), []);
    directory.heard(west("one", &["a"]), "a", true, FAILED_MS).unwrap();
    directory.remember(&stored, FAILED_MS);
    assert_eq!(statuses(&directory, FAILED_MS), [Status::Alive]);
}
