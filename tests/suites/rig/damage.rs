//! Damage to a file is as small as it is said to be.

use std::fs;

use runtime::Mint;
use tests::fault::damage::flip_bit;

#[test]
fn exactly_one_bit_flips_in_the_first_half() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(flip_bit(dir.path(), &Mint::seeded(1)).unwrap(), None);
    let before = vec![7; 10_000];
    fs::write(dir.path().join("a"), &before).unwrap();
    let (path, at) = flip_bit(dir.path(), &Mint::seeded(1)).unwrap().unwrap();
    let after = fs::read(path).unwrap();
    let turned: Vec<usize> = (0..before.len()).filter(|at| before[*at] != after[*at]).collect();
    assert_eq!(turned, [usize::try_from(at).unwrap()]);
    assert!(at < 5_000 && (before[turned[0]] ^ after[turned[0]]).count_ones() == 1);
}
