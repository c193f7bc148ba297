//! The computed class of a node.

use model::node::Node;
use model::node::class::computed_class;

#[test]
fn unique_attributes_do_not_affect_the_class() {
    let mut node = Node { datacenter: "dc1".into(), ..Node::default() };
    let before = computed_class(&node);
    node.attributes.insert("unique.hostname".into(), "a".into());
    assert_eq!(before, computed_class(&node));
    node.attributes.insert("kernel.name".into(), "linux".into());
    assert_ne!(before, computed_class(&node));
}
