//! Compares the route table with Nomad's routes in `tests/contract/routes.txt`.

use http::Method;
use server::http::routes::{Route, Row, Verb, table};

const CONTRACT: &str = include_str!("../../../tests/contract/routes.txt");

/// Prefixes of Nomad's routes that are not served yet, with the reason.
const NOT_SERVED: &[(&str, &str)] = &[
    ("GET /v1/agent/keyring/", "answers 501"),
    ("PUT /v1/agent/keyring/", "answers 501"),
    ("GET /v1/operator/upgrade-check/", "answers 501"),
];

/// Rows that the contract does not have, with the reason.
const EXTENSIONS: &[(&str, &str)] = &[
    ("GET /v1/acl/role/name/:role", "Nomad has it too"),
    ("PUT /v1/volume/csi/:volume/create", "Nomad has it too"),
    ("DELETE /v1/volume/csi/:volume/delete", "Nomad has it too"),
    ("DELETE /v1/volume/csi/:volume/detach", "Nomad has it too"),
    ("PUT /v1/volumes/snapshot", "Nomad has it too"),
    ("DELETE /v1/volumes/snapshot", "Nomad has it too"),
    ("PUT /v1/acl/import", "objects that keep the ids of another cluster"),
    ("PUT /v1/node/:node/copies", "an operator decides between agents with one id"),
    ("PUT /v1/node/:node/reclaim", "a reinstalled machine gets its node back"),
    ("GET /v1/openapi.json", "the document of this interface"),
    ("GET /v1/operator/replication", "why a region does not copy, and what it would lose"),
    ("GET /v1/consul/v1/*path", "Consul's read API"),
    ("PUT /v1/consul/v1/*path", "intentions"),
    ("DELETE /v1/consul/v1/*path", "intentions"),
    ("PUT /ui/*rest", "the forms of the web interface"),
    ("GET /v1/job/*job/explain", "why a job is where it is"),
    ("GET /v1/evaluation/:eval/explain", "what an evaluation saw"),
    ("GET /v1/operator/attention", "all that needs attention"),
    ("PUT /v1/operator/attention/acknowledge/*job", "a past failure needs no attention any more"),
    ("PUT /v1/operator/attention/proceed/*job", "stops go on without the members that do not serve"),
    ("PUT /v1/allocation/:alloc/hold", "one member stays stopped"),
    ("PUT /v1/allocation/:alloc/release", "it starts again"),
    ("GET /v1/ingress/hosts", "the state of each host"),
    ("GET /v1/operator/notifications", "where the leader posts what needs attention"),
    ("PUT /v1/operator/notifications", "sets that for the cluster"),
    ("DELETE /v1/operator/notifications", "removes it"),
    ("PUT /v1/operator/notifications/test", "the leader sends a test"),
    ("PUT /v1/operator/whatif", "what would move"),
    ("GET /v1/operator/rebalance", "the moves that would better a placement"),
    ("PUT /v1/operator/rebalance", "makes those moves"),
    ("PUT /v1/operator/snapshot/dry-run", "what a restore would change"),
    ("GET /v1/operator/snapshot/status", "what a restore has found on the nodes"),
    ("GET /v1/quotas", "Nomad Enterprise has it"),
    ("GET /v1/quota-usages", "Nomad Enterprise has it"),
    ("PUT /v1/quota", "Nomad Enterprise has it"),
    ("GET /v1/quota/usage/:quota", "Nomad Enterprise has it"),
    ("GET /v1/quota/:quota", "Nomad Enterprise has it"),
    ("PUT /v1/quota/:quota", "Nomad Enterprise has it"),
    ("DELETE /v1/quota/:quota", "Nomad Enterprise has it"),
    ("GET /v1/sentinel/policies", "Nomad Enterprise has it"),
    ("GET /v1/sentinel/policy/:policy", "Nomad Enterprise has it"),
    ("PUT /v1/sentinel/policy/:policy", "Nomad Enterprise has it"),
    ("DELETE /v1/sentinel/policy/:policy", "Nomad Enterprise has it"),
    ("PUT /v1/sentinel/policy/:policy/dry-run", "what a policy would refuse"),
    ("GET /v1/cluster/ca", "a cluster issues its own certificates"),
    ("PUT /v1/cluster/ca/rotate", "a cluster issues its own certificates"),
    ("GET /v1/cluster/machines", "a cluster issues its own certificates"),
    ("GET /v1/cluster/machine/:machine/removal", "a cluster issues its own certificates"),
    ("DELETE /v1/cluster/machine/:machine", "a cluster issues its own certificates"),
    ("GET /v1/cluster/tokens", "a cluster issues its own certificates"),
    ("PUT /v1/cluster/token", "a cluster issues its own certificates"),
    ("DELETE /v1/cluster/token/:join_token", "a cluster issues its own certificates"),
    ("PUT /v1/node/:node/repair", "an operator repairs a node's damaged files"),
    ("PUT /v1/client/call", "a server asks a node to call another that tests its network"),
    ("PUT /v1/client/repair", "the leader asks a node to repair its files"),
    ("PUT /v1/client/admit", "an operator admits a machine that may be a clone"),
    ("GET /v1/client/allocation/:alloc/templates", "job wait asks about rolling templates"),
    ("PUT /v1/client/volume", "the leader asks a node to create a host volume"),
    ("DELETE /v1/client/volume/:volume", "the leader asks a node to delete a host volume"),
    ("GET /v1/allocation/:alloc/:what", "returns a special error"),
    ("GET /v1/client/fs/:what", "returns a special error"),
    ("GET /v1/client/allocation/:alloc/:what", "returns a special error"),
    ("PUT /v1/client/allocation/:alloc/:what", "returns a special error"),
    ("GET /v1/client/allocation/:alloc", "returns a special error"),
];

fn contract() -> impl Iterator<Item = &'static str> {
    CONTRACT.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
}

fn named(row: &Row) -> String {
    format!("{} {}", format!("{:?}", row.verb).to_uppercase(), row.path)
}

/// The row that serves one of Nomad's routes. Catch-all rows that only reject requests do not count.
fn row_of(line: &str) -> Option<&'static Row> {
    let (method, path) = line.split_once(' ').expect("a method and a path");
    let method = Method::from_bytes(method.as_bytes()).expect("a method");
    let example: Vec<&str> = path.split('/').map(|part| part.strip_prefix(':').unwrap_or(part)).collect();
    let row = Route::find(&method, &example.join("/")).ok()?.row;
    let same_length = row.path.split('/').count() == example.len();
    (row.verb != Verb::Other && same_length && !row.path.ends_with("/:what")).then_some(row)
}

#[test]
fn the_table_has_every_route_of_the_contract() {
    assert!(contract().count() > 150, "routes.txt is unexpectedly short");
    for line in contract() {
        let lacking = NOT_SERVED.iter().find(|(begin, _)| line.starts_with(begin));
        match (row_of(line), lacking) {
            (Some(_), None) | (None, Some(_)) => {}
            (None, None) => panic!("{line} is not served"),
            (Some(row), Some(_)) => panic!("{line} is served by {}, and listed as lacking", named(row)),
        }
    }
    for (begin, reason) in NOT_SERVED {
        assert!(
            !reason.is_empty() && contract().any(|line| line.starts_with(begin)),
            "{begin} names nothing"
        );
    }
}

#[test]
fn routes_beyond_the_contract_are_listed() {
    let served: Vec<String> = contract().filter_map(row_of).map(named).collect();
    let ours: Vec<&str> = EXTENSIONS.iter().map(|(row, _)| *row).collect();
    for row in table::all().filter(|row| row.verb != Verb::Other) {
        let name = named(row);
        let (known, own) = (served.contains(&name), ours.contains(&name.as_str()));
        assert!(known || own, "{name} is neither in routes.txt nor in EXTENSIONS");
        assert!(!(known && own), "{name} is both in routes.txt and in EXTENSIONS");
    }
    for (name, reason) in EXTENSIONS {
        let there = table::all().any(|row| named(row) == *name);
        assert!(there && !reason.is_empty(), "{name} is not in the route table");
    }
}

#[test]
fn only_routes_of_nomads_refuse_with_500() {
    let all = table::all().chain(table::with_acls::ROWS);
    let rows: Vec<_> = all.filter(|row| row.refuses_with_500()).map(named).collect();
    let listed: usize = table::status_500::ROWS.iter().map(|(_, verbs)| verbs.len()).sum();
    assert_eq!(rows.len(), listed, "the list names a row that does not exist");
    for (name, reason) in EXTENSIONS.iter().filter(|(name, _)| rows.iter().any(|row| row == name)) {
        assert_eq!(*reason, "Nomad has it too", "{name}");
    }
}
