//! Rules that the recordings of `tests/consul` cannot show, because they have one node and only short waits.

use catalog::{Body, Catalog, Encoder, Query};
use model::Node;
use model::id::NodeId;
use model::mesh::consul::Listed;
use model::mesh::{Callers, Intention, Party};
use model::node::{NodeEvent, NodeStatus};
use serde_json::{Value, json};
use state::{Command, Envelope, Operation, Outcome, Seed, State};

fn apply(state: &mut State, command: Command) {
    let outcome = state.apply(Envelope { trace: String::new(), now_ns: 1, command }).outcome;
    assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
}

fn register(state: &mut State, name: &str, datacenter: &str) -> NodeId {
    let id: NodeId = format!("00000000-0000-4000-8000-{:012}", state.index()).parse().unwrap();
    let node = Node { id, name: name.into(), datacenter: datacenter.into(), ..Node::default() };
    apply(state, Command::RegisterNode { node: Box::new(node), seed: Seed(id.0) });
    id
}

/// One field of each entry in the list that a read returns.
fn listed(state: &State, path: &str, query: &str, field: &str) -> Value {
    read(state, path, query).as_array().unwrap().iter().map(|entry| entry[field].clone()).collect()
}

fn read(state: &State, path: &str, query: &str) -> Value {
    let catalog = Catalog {
        state,
        local: None,
        caller: None,
        sees_namespace: &|_| true,
        sees_nodes: true,
        implies_namespace: false,
        own_services: None,
        leader: String::new(),
        servers: Vec::new(),
    };
    let mut text = Vec::new();
    let encoder = Encoder { out: &mut text, pretty: false };
    match catalog.answer(path, &Query::parse(query).unwrap(), encoder).unwrap().body {
        Body::Json => serde_json::from_slice(&text).unwrap(),
        Body::Text(text) => panic!("no JSON: {text}"),
    }
}

#[test]
fn a_node_that_is_down_is_critical_until_a_successor_takes_its_name() {
    let mut state = State::new();
    apply(&mut state, Command::BeginTenure { tenure: 1 });
    let node_id = register(&mut state, "a", "east");
    let (status, event, seed) = (NodeStatus::Down, NodeEvent::default(), Seed(node_id.0));
    apply(&mut state, Command::SetNodeStatus { tenure: 1, node_id, status, event, seed });
    assert_eq!(listed(&state, "health/node/a", "", "Status"), json!(["critical"]));

    let successor = register(&mut state, "a", "east");
    assert_eq!(listed(&state, "catalog/nodes", "", "ID"), json!([successor.text()]));
    assert_eq!(listed(&state, "health/node/a", "", "Status"), json!(["passing"]));
}

#[test]
fn a_read_covers_all_datacenters_unless_it_names_one() {
    let mut state = State::new();
    apply(&mut state, Command::BeginTenure { tenure: 1 });
    register(&mut state, "b", "east");
    register(&mut state, "a", "west");
    assert_eq!(listed(&state, "catalog/nodes", "", "Node"), json!(["a", "b"]));
    assert_eq!(listed(&state, "catalog/nodes", "dc=east", "Node"), json!(["b"]));
}

#[test]
fn a_blocking_query_waits_five_minutes_by_default_and_ten_at_most() {
    let waits = ["", "wait=0s", "wait=-1s", "wait=90s", "wait=1h"];
    assert_eq!(waits.map(|query| Query::parse(query).unwrap().wait.as_secs()), [300, 300, 300, 90, 600]);
}

/// Each of six intentions is absent, denies or allows. The first four are in the order of their precedence.
#[test]
fn intention_check_and_the_proxy_agree() {
    let pairs = [("web", "db"), ("*", "db"), ("web", "*"), ("*", "*"), ("shop", "*"), ("web", "cache")];
    for choice in 0..3_usize.pow(6) {
        let party = |name: &str| Party { name: name.into(), ..Party::default() };
        let actions = (0..6).map(|digit| [None, Some(false), Some(true)][choice / 3_usize.pow(digit) % 3]);
        let put = pairs.iter().zip(actions.clone()).filter_map(|((source, destination), allows)| {
            Some(Intention {
                source: party(source),
                destination: party(destination),
                allows: allows?,
                ..Intention::default()
            })
        });
        let mut state = State::new();
        apply(
            &mut state,
            Command::Operate {
                operation: Operation::ChangeIntentions { remove: Vec::new(), put: put.collect() },
            },
        );
        let matched = read(&state, "connect/intentions/match", "by=destination&name=db");
        let listed: Vec<Listed> = serde_json::from_value(matched["db"].clone()).unwrap();
        let callers = Callers::of("db", listed.iter().rev().map(Listed::rule), true);
        assert_eq!(callers.allow("web"), actions.take(4).flatten().next().unwrap_or(true), "{matched}");
        for source in ["web", "shop", "unnamed"] {
            let checked =
                read(&state, "connect/intentions/check", &format!("source={source}&destination=db"));
            assert_eq!(checked["Allowed"], callers.allow(source), "{source} under {matched}");
        }
    }
}

#[test]
fn keys_come_in_their_own_order_and_not_in_that_of_their_variables() {
    let variables =
        ["a", "a-b", "a/m", "b"].map(|path| model::Variable { path: path.into(), ..Default::default() });
    let keys = |query| {
        let items = || ["c", "x"].map(|name| (name.to_owned(), String::new())).into();
        let mut opened = variables.iter().map(|variable| (variable, items()));
        let mut text = Vec::new();
        let encoder = Encoder { out: &mut text, pretty: false };
        catalog::keys::answer(&mut opened, "a", &Query::parse(query).unwrap(), encoder).unwrap();
        serde_json::from_slice::<Vec<String>>(&text).unwrap()
    };
    assert_eq!(keys("keys"), ["a-b/c", "a-b/x", "a/c", "a/m/c", "a/m/x", "a/x"]);
    assert_eq!(keys("keys&separator=/"), ["a-b/", "a/"]);
}
