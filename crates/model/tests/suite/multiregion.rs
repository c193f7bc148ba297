//! The releases of a job in several regions.

use model::Job;
use model::job::multiregion::{Multiregion, MultiregionRegion};

#[test]
fn a_regions_count_makes_no_release() {
    let job = |name: &str, count| {
        let region = MultiregionRegion { name: name.into(), count: Some(count), ..Default::default() };
        let block = Multiregion { regions: vec![region].into(), strategy: None };
        Job { multiregion: Some(Box::new(block)), ..Job::default() }
    };
    assert!(job("east", 1).same_revision(&job("east", 5)));
    assert!(!job("east", 1).same_revision(&job("west", 1)));
}
