//! The list that is mostly empty.

use model::Rare;
use model::codec::{decode, encode};

#[test]
fn it_encodes_as_a_vector_would() {
    for items in [vec![], vec![1, 2]] {
        assert_eq!(encode(&Rare::from(items.clone())), encode(&items));
        assert_eq!(decode::<Rare<i32>>(&encode(&items)).unwrap(), items.into());
    }
}

/// With the two counters of its `Arc`, a larger one would take the allocator's next size, 640 bytes.
#[test]
fn an_allocation_fits_into_512_bytes() {
    assert!(size_of::<model::Allocation>() + 2 * size_of::<usize>() <= 512);
}
