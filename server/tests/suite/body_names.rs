//! The names that are read from a body before it is decoded.

use model::region::REGIONS_MAX;
use server::http::pipeline::body_names::{BodyNames, JobNames};

#[test]
fn a_long_list_of_regions_is_not_kept() {
    let list = [r#"{"Name":"a"}"#; 1_000].join(",");
    let body = format!(r#"{{"Regions":[{list}],"job":{{"Multiregion":{{"Regions":[{list}]}},"ID":"j"}}}}"#);
    let job = JobNames { id: "j".into(), regions: vec!["a".to_owned(); REGIONS_MAX], ..JobNames::default() };
    assert_eq!(BodyNames::of(body.as_bytes()), BodyNames { job, ..BodyNames::default() });
}

#[test]
fn no_other_value_hides_a_name() {
    let body =
        r#"{"Job":5,"Region":[1.5,{"Namespace":"inner"}],"NAMESPACE":"team","namespace":null} and more"#;
    let names = BodyNames::of(format!("\u{feff}{body}").as_bytes());
    assert_eq!((names.namespace.as_str(), names.mistyped), ("team", Some("Region")));
}
