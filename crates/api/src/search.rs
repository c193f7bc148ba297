//! Types of the search API.

use std::collections::BTreeMap;

use crate::shape::shape;

shape! {
    SearchRequest { "Context" context: String, "Prefix" prefix: String }
    SearchResponse {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "Matches" matches: BTreeMap<String, Option<Vec<String>>>,
        "NextToken" next_token: String,
        "Truncations" truncations: BTreeMap<String, bool>,
    }
    FuzzySearchRequest { "Context" context: String, "Text" text: String }
    FuzzyResponse {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "Matches" matches: BTreeMap<String, Vec<FuzzyMatch>>,
        "NextToken" next_token: String,
        "Truncations" truncations: BTreeMap<String, bool>,
    }
    /// A match and the objects that contain it.
    FuzzyMatch { "ID" id: String, "Scope" scope: Option<Vec<String>> = empty }
}
