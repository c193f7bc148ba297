//! Responses under way share one budget.

use std::sync::Arc;

use app::requests::answer_memory::{Account, AnswerMemory, LazyJson, Purpose};
use app::requests::team::Team;
use bytes::Bytes;

const MIB: usize = 1 << 20;

fn account(memory: &Arc<AnswerMemory>, name: &str) -> Account {
    Account::new(memory, Team::Namespaces(vec![name.to_owned()]))
}

#[test]
fn a_team_gets_half_of_what_the_others_leave_and_all_leave_room_for_management() {
    let memory = AnswerMemory::new(64 * MIB);
    let take_all =
        |account: Account| Vec::from_iter(std::iter::from_fn(|| account.reserve(Purpose::Text, MIB).ok()));
    let held = ["a", "b", "c", "d", "e", "f"].map(|name| take_all(account(&memory, name)));
    assert_eq!(held.each_ref().map(Vec::len), [28, 14, 7, 3, 2, 1]);
    let refusal = account(&memory, "a").reserve(Purpose::Text, 1).err().unwrap().into_response();
    assert!(refusal.status == 429 && refusal.headers.contains_key("retry-after"));
    assert_eq!(take_all(Account::new(&memory, Team::Management)).len(), 4);
    drop(held);
    assert_eq!(memory.used(), 0);
}

#[test]
fn a_shared_body_counts_once_until_its_last_byte_is_gone() {
    let memory = AnswerMemory::new(8 * MIB);
    let body = Bytes::from(vec![0; MIB]);
    let sent = ["a", "a", "b"].map(|name| account(&memory, name).hold(body.clone()).unwrap().into_bytes());
    let rest = sent[2].slice(MIB - 1..);
    drop(sent);
    assert_eq!(memory.used(), MIB);
    drop(rest);
    assert_eq!(memory.used(), 0);
}

#[test]
fn streams_leave_room_for_lists_and_both_for_texts() {
    let memory = AnswerMemory::new(128 * MIB);
    let _held = [(Purpose::Stream, 42), (Purpose::Document, 7), (Purpose::Text, 7)].map(|(purpose, mib)| {
        let held = account(&memory, "a").reserve(purpose, mib * MIB).unwrap();
        assert!(account(&memory, "a").reserve(purpose, 1).is_err());
        held
    });
}

#[test]
fn a_request_that_is_in_its_own_way_is_not_told_to_try_again() {
    let memory = AnswerMemory::new(64 * MIB);
    let own = account(&memory, "a");
    let _first = own.reserve(Purpose::Text, 20 * MIB).unwrap();
    let status =
        |account: &Account| account.reserve(Purpose::Text, 20 * MIB).err().unwrap().into_response().status;
    assert_eq!([status(&own), status(&account(&memory, "a"))], [400, 429]);
}

#[test]
fn a_text_counts_while_it_grows_and_stops_without_room() {
    let memory = AnswerMemory::new(8 * MIB);
    let respond =
        |kilobytes| Account::new(&memory, Team::Everyone).respond(&vec!["x".repeat(997); kilobytes], false);
    assert_eq!(respond(5_000).status, 400);
    let held = [respond(4_000), respond(3_000)];
    assert_eq!(memory.used(), 7_000_002);
    assert_eq!(respond(2_000).status, 429);
    assert_eq!(respond(64).status, 200);
    drop(held);
    assert_eq!(memory.used(), 0);
}

#[test]
fn a_lazy_document_goes_on_with_the_item_that_found_no_room() {
    let account = account(&AnswerMemory::new(64 * MIB), "a");
    let blank = r#""Items":null"#;
    let items = vec!["a".to_owned(), "b".repeat(MIB), "c".to_owned()];
    let expected = serde_json::json!({ "Decoy": blank, "Items": items }).to_string();
    let rest = account.encode(&serde_json::json!({ "Decoy": blank, "Items": null })).unwrap();
    let list = LazyJson::list(items, |item, account| account.part(item));
    let mut cursor = LazyJson::filled(rest, [(blank, list)]).unwrap().cursor();
    let mut in_the_way = account.reserve(Purpose::Text, 28 * MIB).unwrap();
    let mut text = Vec::new();
    while let Some(read) = cursor.read(1_000, &account).transpose() {
        match read {
            Ok(bytes) => text.extend_from_slice(&bytes),
            Err(_) => drop(in_the_way.take().unwrap()),
        }
    }
    assert!(in_the_way.is_none() && text == expected.as_bytes());
}

#[test]
fn no_request_gets_what_a_server_keeps_for_its_caches() {
    let memory = AnswerMemory::with_caches(64 * MIB);
    let account = Account::new(&memory, Team::Everyone);
    let held = Vec::from_iter(std::iter::from_fn(|| account.reserve(Purpose::Text, MIB).ok()));
    assert_eq!((held.len(), memory.for_caches()), (48, 8 * MIB));
}
