//! Resolves targets such as `${attr.kernel.name}` on a node.

use super::Node;

/// The value of a target; `None` when the node does not have what it names.
pub fn resolve<'a>(target: &'a str, node: &'a Node) -> Option<std::borrow::Cow<'a, str>> {
    let Some(name) = target.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) else {
        return Some(target.into());
    };
    match name {
        "node.unique.id" => return Some(node.id.to_string().into()),
        "node.datacenter" => return Some(node.datacenter.as_str().into()),
        "node.unique.name" => return Some(node.name.as_str().into()),
        "node.class" => return Some(node.node_class.as_str().into()),
        "node.pool" => return Some(node.node_pool.as_str().into()),
        _ => {}
    }
    match name.strip_prefix("attr.") {
        Some(attribute) => node.shown_attribute(attribute),
        None => node.meta.get(name.strip_prefix("meta.")?).map(Into::into),
    }
}
