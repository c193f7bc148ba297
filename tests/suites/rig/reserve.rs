//! Names and ports have one holder at a time.

use tests::reserve::{alone, attempt, free_ports};

#[test]
fn a_name_has_one_holder_at_a_time() {
    let name = format!("example/{}", std::process::id());
    let held = alone(&name);
    assert!(attempt(&name).is_err());
    drop(held);
    alone(&name);
}

#[test]
fn no_port_is_given_twice() {
    let ports = [free_ports(30).unwrap(), free_ports(30).unwrap()].concat();
    assert_eq!(std::collections::BTreeSet::from_iter(&ports).len(), 60);
}
