//! The names that are read from a job before it is decoded.

use model::region::REGIONS_MAX;
use server::http::pipeline::job_names::JobNames;

#[test]
fn a_long_list_of_regions_is_not_kept() {
    let list = [r#"{"Name":"a"}"#; 1_000].join(",");
    let body = format!(r#"{{"Regions":[{list}],"job":{{"Multiregion":{{"Regions":[{list}]}},"ID":"j"}}}}"#);
    let regions = vec!["a".to_owned(); REGIONS_MAX];
    assert_eq!(
        JobNames::of(body.as_bytes()),
        JobNames { id: Some("j".into()), regions, ..JobNames::default() }
    );
}
