//! What a filter sees of an object.

use filter::Filter;
use server::http::filter_types::{FilterView, job_field, json};

#[test]
fn single_fields_of_a_job_are_those_of_its_json() {
    let job = model::Job { id: "a".into(), name: "b".into(), priority: 7, ..model::Job::default() };
    for (name, whole) in json(api::job::Job::from(&job)).as_object().unwrap() {
        assert!(job_field(&job, name).is_none_or(|single| single == *whole), "{name}");
    }
}

#[test]
fn filters_see_the_stored_object() {
    let node = |node: &model::Node| json(api::nodes::Node::from(node));
    let passes = |text: &str| {
        let filter_view = FilterView::new("*Node", node);
        let node = model::Node { name: "n".into(), ..model::Node::default() };
        filter_view.passes(&Filter::parse(text).unwrap(), &node)
    };
    assert_eq!(passes("Name == \"n\""), Ok(true));
    assert!(passes("Drain == true").is_err() && passes("Address == \"x\"").is_err());
    assert_eq!(passes("DrainStrategy is nil"), Ok(true));
}
