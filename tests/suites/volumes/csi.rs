//! CSI volumes with the program `csi-plugin`. The scenes of one test share a cluster, and each has volumes of its own.

mod deaths;
mod disaster;
mod generated;
mod mounts;
mod operator;
mod plugins;
mod servers;
mod site;
mod sizes;

use require::require;
use site::Site;
use tests::cluster::Times;

/// Records a skip if it returns false.
#[track_caller]
fn may_mount() -> bool {
    require("the right to mount", tests::csi::may_mount())
}

#[tokio::test]
async fn volumes_reach_their_tasks_and_say_why_they_wait() {
    if !may_mount() {
        return;
    }
    let site = &Site::start("", 1, 1, Times::PATIENT).await;
    tokio::join!(
        mounts::calls_come_in_order_and_secrets_stay_with_the_plugin(site),
        mounts::readers_and_writers_share_one_staging(site),
        mounts::a_large_volume_in_many_blocks_keeps_the_session(site),
        mounts::a_writer_follows_or_joins_a_reader(site),
        mounts::a_wait_is_explained_on_the_way_up_and_down(site),
        mounts::a_refusal_fails_the_allocation_and_is_undone(site),
        mounts::a_volume_grows_and_is_copied(site),
        mounts::a_block_device_reaches_exec_and_docker(site),
        plugins::an_isolated_plugin_mounts_for_a_container(site),
        plugins::a_plugin_runs_in_a_container(site),
        plugins::health_is_reported_and_has_a_timeout(site),
        plugins::a_stopped_plugin_first_unmounts(site),
        sizes::neither_repeats_nor_a_plugin_take_a_volume_past_its_limit(site),
        sizes::a_group_with_as_many_blocks_as_it_may_have_runs(site),
    );
    let call =
        site.cluster.put(1, model::csi::call::PATH, &serde_json::json!({})).await.unwrap_err().to_string();
    assert!(call.starts_with("404") || call.starts_with("501"), "{call}");
}

#[tokio::test]
async fn mounts_survive_the_death_of_agent_plugin_and_machine() {
    if !may_mount() {
        return;
    }
    // No socket's path fits below this directory.
    let site = &mut Site::start(&"long".repeat(20), 1, 1, Times::PATIENT).await;
    deaths::at_each_step(site, "agent", |site| site.restart(1)).await;
    deaths::at_each_step(site, "plugin", |site| site.kill_plugin(1)).await;
    deaths::mounts_stay_or_are_made_again(site).await;
    deaths::a_mounted_volume_without_its_record_is_not_detached(site).await;
}

#[tokio::test]
async fn attachments_survive_the_loss_of_leader_and_node() {
    if !may_mount() {
        return;
    }
    let site = &mut Site::start("", 3, 2, Times::WATCHFUL).await;
    servers::the_leader_dies_during_an_attach_and_a_detach(site).await;
    servers::a_lost_node_is_detached_first_and_unmounts_when_it_returns(site).await;
}

#[tokio::test]
async fn operators_see_and_manage_volumes() {
    if !may_mount() {
        return;
    }
    let site = &mut Site::start("", 1, 1, Times::PATIENT).await;
    operator::commands_manage_a_volume(site).await;
    operator::a_wait_shows_everywhere_and_can_be_ended(site).await;
    operator::a_failing_detach_needs_attention(site).await;
    operator::a_deletion_that_may_have_begun_is_not_forgotten(site).await;
    operator::a_volume_in_use_is_neither_purged_nor_expanded_offline(site).await;
    operator::rights_and_policies_apply(site).await;
}
