//! A protected allocation stays with the host volume that it writes.

mod site;

use model::alloc::SHUTTING_DOWN;
use model::condition::ConditionKind;
use model::job::{UpdateStrategy, VolumeRequest};
use model::{AllocUpdate, ClientStatus, DrainStrategy, FeatureLevel, Job, TaskRunState, TaskState};
use scheduler::explain::{data_warnings, explain, job_condition, signs};
use state::command::restore::{Kept, chain};
use state::{Command, RestoreStep, RestoredRow};

use site::{Site, changed, db, key};

fn with_volume(change: impl FnOnce(&mut VolumeRequest)) -> Job {
    db(|group| change(group.volumes.get_mut("v").unwrap()))
}

fn only_on_b(job: Job) -> Job {
    Job { datacenters: vec!["b".to_owned()], ..job }
}

fn reason(site: &Site) -> String {
    job_condition(&site.cluster.state, site.cluster.state.job(&key()).unwrap()).unwrap().reason
}

#[test]
fn a_drain_waits_until_one_command_releases_all_volumes() {
    let mut site = Site::with(db(|group| {
        let second = VolumeRequest { per_alloc: true, ..group.volumes["v"].clone() };
        group.volumes.insert("w".into(), second);
    }));
    site.drain("a", DrainStrategy { deadline_ns: 1, ..DrainStrategy::default() });
    assert_eq!((site.running(), site.claims()), ("0a".into(), "0a 0a".into()));
    assert!(reason(&site).contains("drover volume claim delete"));
    site.release();
    assert_eq!((site.running(), site.claims()), ("0b".into(), "0b 0b".into()));
}

#[test]
fn the_shutdown_of_a_drained_machine_is_no_fault_while_its_node_still_counts_as_connected() {
    let cases =
        [(true, SHUTTING_DOWN, false), (false, SHUTTING_DOWN, true), (true, "Tasks are running", true)];
    for (is_drained, description, is_fault) in cases {
        let mut site = Site::with(db(|_| {}));
        if is_drained {
            site.drain("a", DrainStrategy { deadline_ns: 1, ..DrainStrategy::default() });
        }
        let stopped = TaskState { state: TaskRunState::Pending, started_at_ns: 1, ..TaskState::default() };
        site.cluster.report(AllocUpdate {
            id: site.alloc(0),
            client_status: ClientStatus::Running,
            client_description: description.to_owned(),
            task_states: [("t".to_owned(), stopped)].into(),
            ..AllocUpdate::default()
        });
        let state = &site.cluster.state;
        let found = signs(state, state.job(&key()).unwrap(), site.cluster.now_ns).unwrap();
        let kinds = Vec::from_iter(found.iter().map(|sign| sign.kind));
        assert_eq!(kinds.contains(&ConditionKind::NotRunning), is_fault, "{description}: {kinds:?}");
        assert!(is_fault || kinds.contains(&ConditionKind::Maintenance), "{kinds:?}");
    }
}

#[test]
fn an_allocation_that_never_starts_pins_nothing_unless_its_name_has_had_data() {
    for has_had_data in [false, true] {
        let mut site = Site::with(db(|group| group.count = i64::from(has_had_data)));
        if has_had_data {
            site.stop(false);
            site.release();
        }
        site.cluster.register(db(|_| {}));
        assert_eq!((site.running(), site.claims()), ("0b".into(), "0b".into()));
        let id = site.alloc(0);
        site.cluster.update_alloc(AllocUpdate {
            id,
            client_status: ClientStatus::Failed,
            ..AllocUpdate::default()
        });
        assert_eq!(site.claims(), if has_had_data { "0b" } else { "" });
    }
}

#[test]
fn an_allocation_that_was_lost_before_it_reported_may_have_written() {
    let mut site = Site::with(db(|group| group.count = 0));
    site.cluster.register(db(|_| {}));
    site.lose("b");
    assert_eq!((site.running(), site.claims()), (String::new(), "0b".into()));
}

#[test]
fn a_reason_names_the_volume_that_binds_and_not_a_shared_one() {
    let mut site = Site::with(db(|group| {
        let shared = VolumeRequest { shared: true, source: "other".into(), ..group.volumes["v"].clone() };
        group.volumes.insert("first".into(), shared);
    }));
    site.drain("a", DrainStrategy::default());
    let job = Job::clone(site.cluster.state.job(&key()).unwrap());
    site.run(changed(job));
    let reason = reason(&site);
    assert!(reason.contains("which is draining") && !reason.contains(r#""other""#), "{reason}");
}

#[test]
fn force_and_unprotect_move_it() {
    let usual = DrainStrategy::default;
    for drain in
        [DrainStrategy { deadline_ns: -1, ..usual() }, DrainStrategy { unprotected: vec![key()], ..usual() }]
    {
        let mut site = Site::with(db(|_| {}));
        site.drain("a", drain);
        assert_eq!((site.running(), site.claims()), ("0b".into(), "0b".into()));
    }
}

#[test]
fn a_version_that_does_not_pin_ends_the_claim() {
    for job in [
        db(|group| group.protected = false),
        with_volume(|volume| volume.read_only = true),
        with_volume(|volume| volume.shared = true),
    ] {
        let mut site = Site::with(db(|_| {}));
        site.run(job);
        site.drain("a", DrainStrategy::default());
        assert_eq!((site.running(), site.claims()), ("0b".into(), String::new()));
    }
}

#[test]
fn an_update_that_does_not_fit_stops_nothing() {
    for job in [
        only_on_b(db(|_| {})),
        only_on_b(changed(db(|_| {}))),
        db(|group| group.tasks[0].resources.memory_mb = 1_500),
    ] {
        for was_protected in [true, false] {
            let mut site = Site::with(db(|group| group.protected = was_protected));
            let before = site.alloc(0);
            site.run(job.clone());
            assert_eq!(site.alloc(0), before);
            assert!(reason(&site).contains("db.g[0] is protected, so it runs only on a"));
            site.release();
            assert_eq!(site.running(), "0b");
        }
    }
}

#[test]
fn another_source_moves_it_and_the_former_source_brings_it_back() {
    let mut site = Site::with(db(|_| {}));
    site.run(only_on_b(with_volume(|volume| volume.source = "other".into())));
    assert_eq!(site.running(), "0b");
    site.run(db(|_| {}));
    assert_eq!(site.running(), "0a");
}

#[test]
fn a_failed_or_lost_allocation_returns_to_its_node() {
    let mut site = Site::with(db(|_| {}));
    site.report(0, ClientStatus::Failed);
    assert_eq!(site.running(), "0a");
    site.lose("a");
    site.collect();
    assert_eq!(site.running(), "");
    let state = &site.cluster.state;
    assert_eq!(explain(state, state.job(&key()).unwrap())[0].nearest, [], "b lacks no capacity");
    site.register_node("a", &[]);
    assert_eq!(site.running(), "");
    site.join("a");
    assert_eq!(site.running(), "0a");
}

#[test]
fn a_stopped_job_keeps_its_claim_through_a_collection_until_it_is_purged() {
    let mut site = Site::with(db(|_| {}));
    for (purge, expected) in [(false, "0a"), (true, "0b")] {
        site.stop(purge);
        site.collect();
        site.run(db(|_| {}));
        assert_eq!(site.running(), expected);
    }
}

#[test]
fn a_canary_is_neither_an_empty_copy_nor_a_second_writer_unasked() {
    for (mode, expected) in [("", "0a"), ("single-node-multi-writer", "0a 0a 1a")] {
        let mut job = with_volume(|volume| volume.access_mode = mode.into());
        let mut site = Site::with(job.clone());
        for group in &mut job.task_groups {
            group.update = Some(UpdateStrategy { canary: 2, max_parallel: 1, ..UpdateStrategy::default() });
        }
        site.run(changed(job));
        assert_eq!(site.running(), expected);
    }
}

#[test]
fn a_released_claim_stays_released_through_an_upgrade_and_the_restore_of_a_later_backup() {
    let mut site = Site::at_level(FeatureLevel::OLDEST_SERVED, db(|_| {}));
    assert_eq!(site.claims(), "0a");
    site.release();
    site.apply(Command::RaiseFeatureLevel { tenure: 1, level: FeatureLevel::KNOWN });
    assert_eq!(site.claims(), "");

    let rows = Vec::from_iter(site.cluster.state.rows().map(|(key, value)| RestoredRow::new(&key, value)));
    let (id, digest) = (site.cluster.seed(), chain(&[], &rows));
    for step in [
        RestoreStep::Begin { id },
        RestoreStep::Part { id, number: 0, rows },
        RestoreStep::Commit { id, parts: 1, digest, kept: Kept::default() },
    ] {
        site.cluster.apply(Command::Restore { step });
    }
    assert!(site.cluster.state.awaits_nodes());
    assert_eq!(site.claims(), "");
}

#[test]
fn an_update_in_place_pins_but_does_not_undo_a_release() {
    let mut site = Site::with(db(|group| group.protected = false));
    let before = site.alloc(0);
    site.run(db(|_| {}));
    assert_eq!((site.alloc(0), site.claims()), (before, "0a".into()));
    site.release();
    site.run(Job { priority: 70, ..db(|_| {}) });
    assert_eq!(site.claims(), "");
}

#[test]
fn a_lower_count_keeps_the_lowest_index_although_its_node_is_down() {
    let mut site = Site::with(db(|_| {}));
    site.run(db(|group| group.count = 2));
    site.lose("a");
    site.run(db(|_| {}));
    site.join("a");
    assert_eq!((site.running(), site.claims()), ("0a".into(), "0a 1b".into()));
}

#[test]
fn a_name_that_a_lower_count_has_kept_hands_its_claim_on() {
    for is_stopped in [false, true] {
        // Only for a cache does a lower count keep the allocation that serves, whatever its index.
        let cache = |protected, count| {
            db(|group| {
                (group.protected, group.count) = (protected, count);
                group.meta.insert(model::job::CACHE_KEY.into(), group.volumes.keys().next().unwrap().clone());
            })
        };
        let mut site = Site::with(cache(false, 2));
        site.cluster.update_alloc(model::AllocUpdate {
            id: site.alloc(0),
            client_status: ClientStatus::Failed,
            ..Default::default()
        });
        site.run(cache(false, 1));
        site.collect();
        site.run(cache(true, 1));
        assert_eq!(site.running(), "1a");
        if is_stopped {
            site.stop(false);
        }
        site.run(changed(cache(true, 1)));
        assert_eq!((site.running(), site.claims()), ("0a".into(), "0a".into()));
    }
}

#[test]
fn the_claim_returns_to_an_original_that_outlasts_its_replacement() {
    let disconnect = serde_json::json!({"LostAfter": "24h", "Replace": true, "Reconcile": "keep_original"});
    let mut site = Site::with(db(|group| group.disconnect = serde_json::from_value(disconnect).unwrap()));
    let original = site.alloc(0);
    site.lose("a");
    assert_eq!(site.running(), "0a");
    site.release();
    assert_eq!(site.claims(), "0b");
    site.join("a");
    site.cluster.report(model::AllocUpdate {
        id: original,
        client_status: ClientStatus::Running,
        ..Default::default()
    });
    assert_eq!((site.running(), site.claims()), ("0a".into(), "0a".into()));
}

#[test]
fn a_plan_warns_only_of_data_that_can_stay_behind() {
    for (is_protected, is_replaced, warnings) in [(false, true, 1), (false, false, 0), (true, true, 0)] {
        let job = db(|group| group.protected = is_protected);
        let mut site = Site::with(job.clone());
        site.cluster.submit(if is_replaced { changed(job) } else { Job { priority: 70, ..job } });
        let state = &site.cluster.state;
        assert_eq!(data_warnings(state, state.job(&key()).unwrap()).len(), warnings);
    }
}

#[test]
fn a_lost_node_is_needed_while_a_job_waits_for_its_dynamic_volume() {
    let mut site = Site::with(db(|group| group.protected = false));
    site.register_node("b", &[]);
    let mut node = model::Node::clone(site.cluster.state.nodes().next().unwrap());
    let volume = serde_json::json!({"Name": "data", "Namespace": "default"});
    node.dynamic_volumes.insert("data".into(), serde_json::from_value(volume).unwrap());
    let id = site.cluster.add_node(node);
    let is_needed =
        |site: &Site| site.cluster.state.awaited_data(site.cluster.state.node(id).unwrap()).is_some();
    assert!(!is_needed(&site));
    site.lose("a");
    assert!(is_needed(&site));
    site.stop(false);
    assert!(!is_needed(&site));
}
