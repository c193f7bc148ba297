//! Who reads what. One team's objects get a marker in every field, callers with single rights try every route, and a
//! marker may come back only where the table in `docs/reference/access-control.md` allows it.
//! See `contributing/testing.md`.

mod callers;
mod cases;
mod manual;
mod markers;
mod objects;
mod requests;
mod search;
mod world;

use world::World;

#[tokio::test]
async fn markers_reach_only_the_readers_that_the_manual_names() {
    let world = &World::start().await;
    cases::a_report_has_values_only_for_a_reader(world).await;
    cases::dependencies_are_named_only_to_a_reader(world).await;
    cases::storage_stays_with_its_namespace(world).await;
    cases::a_snapshot_stays_with_its_namespace(world).await;
    cases::moves_need_the_right_to_read(world).await;
    cases::validation_tells_an_outsider_nothing_of_a_stored_count(world).await;
    let seed = std::env::var("DROVER_MARKERS").unwrap_or_else(|_| "1".to_owned());
    search::run(world, (seed != "all").then(|| seed.parse().unwrap())).await;
}
