//! The logs of earlier releases still give the rows that those releases stored.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{BufReader, Read};

use lzma_rust2::XzReader;
use stories::Recording;

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../fixtures/stories");

#[test]
fn the_recorded_stories_of_every_released_level_give_the_same_rows() {
    let mut last_levels = BTreeSet::new();
    for entry in fs::read_dir(RECORDINGS).unwrap() {
        let (path, mut bytes) = (entry.unwrap().path(), Vec::new());
        XzReader::new(BufReader::new(File::open(&path).unwrap()), false).read_to_end(&mut bytes).unwrap();
        for recording in Recording::decode_all(&bytes).unwrap() {
            match recording.replay() {
                Ok(state) => last_levels.insert(state.feature_level().0),
                Err(error) => panic!("{}: {error}\n{}", path.display(), recording.story),
            };
        }
    }
    // No release had the levels 1 to 3.
    assert_eq!(Vec::from_iter(last_levels), [0, 4, 5, 6, 7, 8]);
}
