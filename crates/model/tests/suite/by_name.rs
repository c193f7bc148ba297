//! The small map by name.

use std::collections::BTreeMap;

use model::ByName;
use model::codec::{decode, encode};

#[test]
fn it_holds_and_encodes_what_an_ordered_map_would() {
    let entries = [("b", 1), ("a", 2), ("b", 3)].map(|(name, value)| (name.to_owned(), value));
    let (mut small, mut tree) = (ByName::from(entries.clone()), BTreeMap::from(entries));
    let before = small.clone();
    small.insert("aa".into(), 4);
    tree.insert("aa".into(), 4);
    assert_eq!(encode(&small), encode(&tree));
    assert_eq!(decode::<ByName<i32>>(&encode(&tree)).unwrap(), small);
    assert_eq!((small["b"], small.get("c"), before.get("aa")), (3, None, None));
}
