//! Finds blocks and values in the ways that HCL and its JSON form spell them. Keys match in any case, as in Nomad.

use hcl1::{Item, Node, Position, Value};

use crate::PolicyError;

/// A block's label and contents.
pub(super) struct Body<'a> {
    pub(super) at: Position,
    pub(super) label: &'a str,
    items: &'a [Item],
}

/// The blocks of an item. JSON writes labels as the keys of an object, and may put any object into a list.
pub(super) fn bodies(item: &Item, labelled: bool) -> Result<Vec<Body<'_>>, PolicyError> {
    if item.labels.len() > usize::from(labelled) {
        return Err(expected(item.at, if labelled { "one label" } else { "a block without a label" }));
    }
    let mut bodies = Vec::new();
    for items in objects(&item.node)? {
        let is_label = |inner: &Item| {
            inner.key != "variables" && inner.labels.is_empty() && objects(&inner.node).is_ok()
        };
        if labelled && item.labels.is_empty() && !items.is_empty() && items.iter().all(is_label) {
            for inner in items {
                bodies.extend(objects(&inner.node)?.into_iter().map(|items| Body {
                    at: inner.at,
                    label: &inner.key,
                    items,
                }));
            }
        } else {
            bodies.push(Body { at: item.at, label: item.labels.first().map_or("", String::as_str), items });
        }
    }
    Ok(bodies)
}

impl<'a> Body<'a> {
    pub(super) fn blocks(&self, key: &str, labelled: bool) -> Result<Vec<Body<'a>>, PolicyError> {
        let found: Result<Vec<_>, _> = self.named(key).map(|item| bodies(item, labelled)).collect();
        Ok(found?.into_iter().flatten().collect())
    }

    /// The last value of a key.
    pub(super) fn text(&self, key: &str) -> Result<Option<(Position, String)>, PolicyError> {
        self.named(key).last().map(|item| text(&item.node)).transpose()
    }

    /// The elements of all lists under a key.
    pub(super) fn texts(&self, key: &str) -> Result<Vec<(Position, String)>, PolicyError> {
        let mut nodes = Vec::new();
        for Item { node, .. } in self.named(key) {
            let Value::List(list) = &node.value else {
                return Err(PolicyError::syntax(
                    node.at,
                    "unknown slice type: *ast.LiteralType",
                    "expected a list",
                ));
            };
            nodes.extend(list);
        }
        nodes.into_iter().map(text).collect()
    }

    /// The items under any other key than these.
    pub(super) fn others(&self, known: &[&str]) -> impl Iterator<Item = &'a Item> {
        self.items.iter().filter(move |item| {
            item.node.value != Value::Null && !known.iter().any(|key| item.key.eq_ignore_ascii_case(key))
        })
    }

    fn named(&self, key: &str) -> impl Iterator<Item = &'a Item> {
        self.items
            .iter()
            .filter(move |item| item.key.eq_ignore_ascii_case(key) && item.node.value != Value::Null)
    }
}

fn objects(node: &Node) -> Result<Vec<&[Item]>, PolicyError> {
    match &node.value {
        Value::Null => Ok(Vec::new()),
        Value::Block(items) => Ok(vec![items]),
        Value::List(nodes) => Ok(nodes.iter().map(objects).collect::<Result<Vec<_>, _>>()?.concat()),
        _ => Err(expected(node.at, "a block")),
    }
}

fn text(node: &Node) -> Result<(Position, String), PolicyError> {
    match &node.value {
        Value::Text(text) => Ok((node.at, text.clone())),
        Value::Integer(number) => Ok((node.at, number.to_string())),
        _ => Err(expected(node.at, "a text in quotes")),
    }
}

fn expected(at: Position, what: &str) -> PolicyError {
    let text = format!("expected {what}");
    PolicyError::syntax(at, &text, &text)
}
