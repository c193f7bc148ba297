//! How many intentions may exist. One team cannot use up the room of the others, or that of the operators.

use model::mesh::Intention;
use state::State;

use super::intentions::Change;
use crate::requests::error::ApiError;

/// Each change sends all intentions of a destination to each of its proxies.
const OF_DESTINATION: usize = 1_000;
const OF_NAMESPACE: usize = 5_000;
const OF_REGION: usize = 20_000;
/// A namespace with at most this many may pass the region's limit by a tenth.
const FEW: usize = 200;

/// All that is put has one destination. A management token has a fifth more, and no limit for a namespace.
pub(super) fn check(state: &State, change: &Change, is_management: bool) -> Result<(), ApiError> {
    let Some(destination) = change.put.first().map(|first| &first.destination) else { return Ok(()) };
    // A change that adds none always passes, so that an allow can become a deny.
    let count_if_higher = |counts: &dyn Fn(&Intention) -> bool| {
        let added = change.put.len().saturating_sub(change.remove.iter().filter(|old| counts(old)).count());
        let stored = state.intentions().chain(state.intentions_set_aside());
        if added == 0 { 0 } else { added + stored.filter(|old| counts(old)).count() }
    };
    let of_namespace = count_if_higher(&|old| old.destination.namespace == destination.namespace);
    let [destination_max, namespace_max, region_max] = match (is_management, of_namespace <= FEW) {
        (true, _) => [OF_DESTINATION + OF_DESTINATION / 5, usize::MAX, OF_REGION + OF_REGION / 5],
        (false, true) => [OF_DESTINATION, OF_NAMESPACE, OF_REGION + OF_REGION / 10],
        (false, false) => [OF_DESTINATION, OF_NAMESPACE, OF_REGION],
    };
    // What was set aside for another team must not use up the room of the name's owner.
    let of_destination = count_if_higher(&|old| {
        old.destination.name == destination.name
            && (!old.destination.is_awaited
                || destination.is_awaited
                || old.destination.namespace == destination.namespace)
    });
    let counts = [
        ("a destination", of_destination, destination_max),
        ("a namespace", of_namespace, namespace_max),
        ("the region", count_if_higher(&|_| true), region_max),
    ];
    match counts.into_iter().find(|(_, count, limit)| count > limit) {
        Some((scope, _, limit)) => Err(ApiError::BadRequest(format!(
            "the limit is {limit} intentions for {scope}; delete some first"
        ))),
        None => Ok(()),
    }
}
