//! The directory of scheduled backups.

use std::fs;

use app::leader::backups::directory::Directory;

#[test]
fn only_this_clusters_old_files_are_deleted() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("a/b");
    let [own, other] = ["own", "other"].map(|cluster| Directory::new(&path, cluster));
    let at = |second: i64| (1_800_000_000 + second) * 1_000_000_000 + 50_000_000;
    let write = |directory: &Directory, second| directory.write(&mut &b"state"[..], at(second)).unwrap();
    let without_a_time = own.name(at(1)).replace("20270115T080001.050Z", "mine");
    let mut kept = vec![write(&other, 0), path.join(without_a_time)];
    fs::write(&kept[1], "").unwrap();
    fs::write(path.join(own.name(at(4)) + ".partial"), "").unwrap();
    let [_, _, newest, after_a_step_back] = [2, 3, 9, 1].map(|second| write(&own, second));
    assert!(own.name(at(1)).starts_with("drover-20270115T080001.050Z-"));
    assert_eq!(own.newest_until(at(5)), Some(at(3)));
    own.delete_old(&after_a_step_back, 2).unwrap();
    kept.extend([newest, after_a_step_back]);
    assert!(kept.iter().all(|path| path.exists()));
    assert_eq!(fs::read_dir(&path).unwrap().count(), kept.len());
}
