//! Finds a node by its ID, a prefix of the ID, or its name.
//!
//! A name such as `c1` can also begin another node's ID. Neither wins then, because a wrong guess would drain the wrong
//! machine.

use super::{even, long_enough, may_reject_prefix};
use crate::console::Failure;
use crate::http::{ApiClient, HttpError};
use crate::output::list;
use crate::view;
use api::nodes::NodeStub;
use gotext::spelling::closest;
use std::io::IsTerminal;

/// For the help of commands that take a node.
pub(crate) const NODE_NOTE: &str = "<node> is the ID of a node, a prefix of the ID, or the node's name.";

/// Finds the one node that `given` stands for. The error lists the candidates if there are several, and suggests a
/// similar name if there is none.
pub async fn node(client: &ApiClient, given: &str) -> Result<NodeStub, Failure> {
    let by_prefix = match with_prefix(client, given).await {
        Err(error) if !may_reject_prefix(&error) => return Err(failed(&error)),
        Ok(mut nodes) if nodes.first().is_some_and(|node| node.id == given) => {
            return Ok(nodes.swap_remove(0));
        }
        other => other,
    };
    let by_name = named(client, given).await.map_err(|error| failed(&error))?;
    if !by_name.is_empty() {
        return only_named(given, by_name, by_prefix.unwrap_or_default());
    }
    long_enough(given)?;
    let mut failure = match by_prefix {
        Ok(mut nodes) if nodes.len() == 1 => return Ok(nodes.swap_remove(0)),
        Ok(nodes) if nodes.len() > 1 => return Err(several("Prefix matched multiple nodes", &nodes)),
        Ok(_) => Failure::new(format!("No node(s) with prefix {given:?} found")),
        Err(error) => failed(&error),
    };
    let all = nodes(client, &[]).await.unwrap_or_default();
    if let Some(name) = closest(given, all.iter().map(|node| node.name.as_str())) {
        failure.message = format!("No node has the ID or name {given:?}. Did you mean {name:?}?");
    } else if std::io::stderr().is_terminal() {
        // Scripts get Nomad's error, which speaks of hexadecimal digits.
        failure.message = format!("No node has the ID or name {given:?}.");
    }
    Err(failure)
}

/// The ID of the node that is called `given`, for requests in which the servers resolve IDs themselves. `None` if no
/// node has that name, or if the nodes cannot be listed. Fails only if `given` stands for several nodes.
pub(super) async fn node_id_if_named(client: &ApiClient, given: &str) -> Result<Option<String>, Failure> {
    if named(client, given).await.unwrap_or_default().is_empty() {
        return Ok(None);
    }
    Ok(Some(node(client, given).await?.id))
}

fn only_named(
    name: &str,
    mut found: Vec<NodeStub>,
    mut by_prefix: Vec<NodeStub>,
) -> Result<NodeStub, Failure> {
    // The servers were asked for whole bytes only, so `db1` has also found the IDs that begin with `db7`.
    by_prefix.retain(|node| node.id.starts_with(name) && node.name != name);
    found.append(&mut by_prefix);
    if found.len() > 1 {
        return Err(several(&format!("{name:?} matched multiple nodes. Use one of these IDs:"), &found));
    }
    Ok(found.swap_remove(0))
}

async fn with_prefix(client: &ApiClient, prefix: &str) -> Result<Vec<NodeStub>, HttpError> {
    if long_enough(prefix).is_err() {
        return Ok(Vec::new());
    }
    nodes(client, &[("prefix", even(prefix))]).await
}

pub(crate) async fn named(client: &ApiClient, name: &str) -> Result<Vec<NodeStub>, HttpError> {
    let mut found = match nodes(client, &[("filter", &format!("Name == {name:?}"))]).await {
        // A filter cannot express every name.
        Err(HttpError::Status { code: 400, .. }) => nodes(client, &[]).await?,
        other => other?,
    };
    found.retain(|node| node.name == name);
    Ok(found)
}

async fn nodes(client: &ApiClient, query: &[(&str, &str)]) -> Result<Vec<NodeStub>, HttpError> {
    client.get_typed("/v1/nodes", query).await.map(|(nodes, _)| nodes)
}

fn failed(error: &HttpError) -> Failure {
    Failure::because("Error querying node info", error)
}

fn several(heading: &str, nodes: &[NodeStub]) -> Failure {
    Failure::new(format!(
        "{heading}\n\n{}",
        super::first_rows(&list(&view::node::rows(nodes, view::node::Columns::default())))
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stub(id: &str, name: &str) -> NodeStub {
        NodeStub { id: id.to_owned(), name: name.to_owned(), ..NodeStub::default() }
    }

    #[test]
    fn a_name_must_not_stand_for_a_second_node() {
        let with = |same_name: &[NodeStub], by_prefix: &[NodeStub]| {
            let by_name = [&[stub("db100000", "db1")], same_name].concat();
            only_named("db1", by_name, by_prefix.to_vec())
                .map(|node| node.id)
                .map_err(|failure| failure.message)
        };
        assert_eq!(with(&[], &[stub("db100000", "db1"), stub("db700000", "web")]), Ok("db100000".to_owned()));
        for error in [with(&[stub("db1fffff", "db1")], &[]), with(&[], &[stub("db1fffff", "web")])] {
            let error = error.unwrap_err();
            assert!(error.contains("\ndb100000 ") && error.contains("\ndb1fffff "), "{error}");
        }
    }
}
