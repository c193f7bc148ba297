//! Nodes as a template's functions read them.

use model::Node;
use serde_json::{Value, json};

use crate::{Catalog, Query, keyed, shapes};

impl Catalog<'_> {
    /// The answer of `catalog/nodes`.
    pub fn nodes_for_templates(&self) -> Value {
        self.nodes(&Query::default()).map(|node| self.without_indexes(node)).collect()
    }

    /// The answer of `catalog/node/NAME`.
    pub fn node_for_templates(&self, node: &Node) -> Value {
        let services = keyed(self.on_node(node).map(shapes::agent_service).collect(), "ID");
        json!({"Node": self.without_indexes(node), "Services": services})
    }

    /// An index moves with changes that a template cannot see, and each new answer renders it again.
    fn without_indexes(&self, node: &Node) -> Value {
        let mut shown = self.node_json(node);
        if let Some(fields) = shown.as_object_mut() {
            fields.retain(|name, _| !name.ends_with("Index"));
        }
        shown
    }
}
