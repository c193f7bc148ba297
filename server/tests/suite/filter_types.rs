//! The types that filters see, beside those of the API.

use server::http::filter_types::derive::{api_types, key};
use server::http::filter_types::differences::{API_ONLY, RETYPED, STORED_ONLY};

#[test]
fn every_listed_difference_differs_from_the_api_type() {
    let types = api_types();
    let derived = |name: &str, field: &str| types.get(&key(name, field));
    for (name, fields) in API_ONLY {
        assert!(fields.iter().all(|field| derived(name, field).is_some()), "{name} {fields:?}");
    }
    for (name, fields, _) in STORED_ONLY {
        assert!(fields.iter().all(|field| derived(name, field).is_none()), "{name} {fields:?}");
    }
    for (name, fields, filter_view) in RETYPED {
        let differs = |field: &&str| derived(name, field).is_some_and(|derived| derived != filter_view);
        assert!(fields.iter().all(differs), "{name} {fields:?}");
    }
}
