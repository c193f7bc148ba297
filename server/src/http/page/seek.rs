//! Computes the key range in which a page starts. An invalid token does not narrow the range; `take` still compares
//! each item with it.

use std::ops::RangeInclusive;

use api::query::{ReadOptions, percent_decode};
use model::id::JobKey;
use state::Seek;
use uuid::Uuid;

use crate::http::lookup;

/// The range for a list ordered by [`super::Token::created`].
pub(in crate::http) fn created(options: &ReadOptions) -> Seek {
    if options.prefix.is_empty() { Seek::Created(indexes(options)) } else { Seek::Ids(ids(options)) }
}

/// The range for a list whose tokens start with an index.
pub(in crate::http) fn indexes(options: &ReadOptions) -> RangeInclusive<u64> {
    from_token(
        0..=u64::MAX,
        options.next_token.split('.').next().and_then(|index| index.parse().ok()),
        options,
    )
}

/// The range for a list ordered by id.
pub(in crate::http) fn ids(options: &ReadOptions) -> RangeInclusive<Uuid> {
    from_token(lookup::ids_with(&options.prefix), options.next_token.parse().ok(), options)
}

/// The range for the jobs of one namespace or all. Across namespaces, the prefix cannot narrow it.
pub(in crate::http) fn jobs(namespace: &str, options: &ReadOptions) -> RangeInclusive<JobKey> {
    let after = |text: &str| format!("{text}{0}{0}", char::MAX);
    let all = match namespace {
        "*" => JobKey::default()..=JobKey::new(&after(""), ""),
        _ => JobKey::new(namespace, &options.prefix)..=JobKey::new(namespace, &after(&options.prefix)),
    };
    from_token(
        all,
        options
            .next_token
            .split_once('.')
            .map(|(namespace, id)| JobKey::new(namespace, &percent_decode(id, false))),
        options,
    )
}

fn from_token<K: Ord + Clone>(
    all: RangeInclusive<K>,
    token: Option<K>,
    options: &ReadOptions,
) -> RangeInclusive<K> {
    let Some(token) = token else { return all };
    let (first, last) = all.into_inner();
    let token = token.clamp(first.clone(), last.clone());
    if options.reverse { first..=token } else { token..=last }
}
