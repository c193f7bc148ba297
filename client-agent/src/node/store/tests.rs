//! Opens, fills and damages stores.

use super::*;
use model::Allocation;

async fn filled(dir: &Path) -> AllocId {
    let id = AllocId(uuid::Uuid::from_u128(7));
    let (store, _) = Store::open(dir).unwrap();
    let alloc = Allocation { id, name: "a".into(), ..Allocation::default() };
    store.put_alloc(&AllocRow { alloc, ..AllocRow::default() });
    store.put_task(id, "t", &TaskRow { generation: 3, ..TaskRow::default() });
    store.put_last_index(9);
    store.put_cluster_id("c");
    store.put_job(&JobId::default(), &Job { id: "j".into(), ..Job::default() });
    store.flush().await.unwrap();
    id
}

#[tokio::test]
async fn rows_are_restored_and_removed() {
    let dir = tempfile::tempdir().unwrap();
    let id = filled(dir.path()).await;
    {
        let (store, restored) = Store::open(dir.path()).unwrap();
        assert_eq!((restored.last_index, restored.cluster_id.as_str()), (9, "c"));
        assert_eq!(restored.allocs[&id].tasks["t"].generation, 3);
        assert_eq!(restored.jobs[&JobId::default()].id, "j");
        store.remove_alloc(id);
        store.flush().await.unwrap();
    }
    let (_, restored) = Store::open(dir.path()).unwrap();
    assert!(restored.allocs.is_empty());
}

#[tokio::test]
async fn partial_snapshot_is_ignored() {
    let dir = tempfile::tempdir().unwrap();
    let id = filled(dir.path()).await;
    std::fs::write(dir.path().join("state/snap.FFFFFFFFFFFFFFFF.generating"), "").unwrap();
    let (_, restored) = Store::open(dir.path()).unwrap();
    assert!(restored.allocs.contains_key(&id));
    assert!(!dir.path().join("state.damaged.0").exists());
}

#[tokio::test]
async fn a_damaged_store_is_set_aside() {
    let dir = tempfile::tempdir().unwrap();
    filled(dir.path()).await;
    {
        // A foreign row is a deterministic substitute for a torn page.
        let open = || sled::Config::new().path(dir.path().join("state")).open();
        let db = eventually::blocking::eventually("sled's threads to release the lock", open);
        db.insert(b"\xffnonsense", b"x").unwrap();
        db.flush().unwrap();
    }
    let (_, restored) = Store::open(dir.path()).unwrap();
    assert!(restored.allocs.is_empty());
    assert!(dir.path().join("state.damaged.0").exists());
}

#[tokio::test]
async fn a_store_that_has_failed_is_written_anew_and_only_then_keeps_its_life() {
    let dir = tempfile::tempdir().unwrap();
    let id = filled(dir.path()).await;
    let life = Store::open(dir.path()).unwrap().0.life().to_owned();
    for heals in [true, false] {
        let (store, _) = Store::open(dir.path()).unwrap();
        assert_eq!(store.life(), life);
        store.0.fail(&mut *store.0.writer.lock().await, &StoreError::Gone);
        store.put_task(id, "t", &TaskRow { generation: 4 + u64::from(!heals), ..TaskRow::default() });
        assert!(store.flush().await.is_err());
        if heals {
            store.heal().await.unwrap();
        }
    }
    let (store, restored) = Store::open(dir.path()).unwrap();
    assert_eq!(restored.allocs[&id].tasks["t"].generation, 4);
    assert_ne!(store.life(), life);
}

#[test]
fn no_other_user_enters_the_copy_for_a_full_disk() {
    let copy = super::database::private_directory().unwrap();
    assert_eq!(std::os::unix::fs::MetadataExt::mode(&copy.path().metadata().unwrap()) & 0o777, 0o700);
}
