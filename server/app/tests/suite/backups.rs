//! The directory of scheduled backups.

use std::fs;
use std::path::PathBuf;

use app::backups::{Directory, Names, Place, Retention};
use snapshot_file::SavedSnapshot;

#[test]
fn only_this_clusters_old_files_are_deleted() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("a/b");
    let [own, other] =
        ["own", "other"].map(|cluster| Directory { path: path.clone(), names: Names::of(cluster) });
    let at = |second: i64| (1_800_000_000 + second) * 1_000_000_000 + 50_000_000;
    let write = |directory: &Directory, second| {
        let mut saved =
            SavedSnapshot { file: tempfile::tempfile().unwrap(), size: 0, sha256: [0; 32], index: 1 };
        PathBuf::from(directory.write(&mut saved, at(second)).unwrap())
    };
    let without_a_time = own.names.at(at(1)).replace("20270115T080001.050Z", "mine");
    let mut kept = vec![write(&other, 0), path.join(without_a_time)];
    fs::write(&kept[1], "").unwrap();
    fs::write(path.join(own.names.at(at(4)) + ".partial"), "").unwrap();
    let [_, _, newest, after_a_step_back] = [2, 3, 9, 1].map(|second| write(&own, second));
    assert!(own.names.at(at(1)).starts_with("drover-20270115T080001.050Z-"));
    assert_eq!(own.newest_until(at(5)), Some(at(3)));
    own.delete_old(at(1), Retention { newest: 2, days: 7 }).unwrap();
    kept.extend([newest, after_a_step_back]);
    assert!(kept.iter().all(|path| path.exists()));
    assert_eq!(fs::read_dir(&path).unwrap().count(), kept.len());
}

#[test]
fn the_last_backup_of_each_recent_day_stays() {
    let dir = tempfile::tempdir().unwrap();
    let directory = Directory { path: dir.path().to_owned(), names: Names::of("own") };
    let at = |hour: i64| (20_000 * 24 + hour) * 3_600_000_000_000;
    for hour in 0..=100 {
        fs::write(dir.path().join(directory.names.at(at(hour))), "").unwrap();
        directory.delete_old(at(hour), Retention { newest: 3, days: 2 }).unwrap();
    }
    let kept = (0..=100).filter(|hour| dir.path().join(directory.names.at(at(*hour))).exists());
    assert_eq!(Vec::from_iter(kept), [71, 95, 98, 99, 100]);
}
