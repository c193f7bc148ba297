//! Types of the search API.

use std::collections::BTreeMap;

use crate::shape::shape;

shape! {
    /// A search for ids that begin with a text.
    SearchRequest {
        /// What to search: `all`, `jobs`, `allocs`, `evals`, `deployment`, `nodes`, `node_pools`, `namespaces`, `vars`,
        /// `scaling_policy` or `host_volumes`.
        "Context" context: String,
        /// The beginning of the id.
        "Prefix" prefix: String,
    }
    /// The ids that a search found.
    SearchResponse {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        /// The ids, by context.
        "Matches" matches: BTreeMap<String, Option<Vec<String>>>,
        "NextToken" next_token: String,
        /// For each context, true if there are more matches than the response has.
        "Truncations" truncations: BTreeMap<String, bool>,
    }
    /// A search for names that contain a text.
    FuzzySearchRequest like SearchRequest {
        "Context" context: String,
        /// The text, in any case.
        "Text" text: String,
    }
    /// The names that a search found.
    FuzzyResponse as "FuzzySearchResponse" like SearchResponse {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        /// The matches, by the kind of object.
        "Matches" matches: BTreeMap<String, Vec<FuzzyMatch>>,
        "NextToken" next_token: String,
        "Truncations" truncations: BTreeMap<String, bool>,
    }
    /// A match and the objects that contain it.
    FuzzyMatch {
        /// The name that matches.
        "ID" id: String,
        /// The namespace, job and so on that contain it, outermost first.
        "Scope" scope: Option<Vec<String>> = empty,
    }
}
