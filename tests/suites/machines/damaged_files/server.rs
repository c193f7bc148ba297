//! The server is its cluster's only one, so no other can make up for its files.

use std::fs;
use std::path::Path;
use std::process::Command;

use tests::eventually::blocking::eventually;

use super::{Fleet, Harm, assert_names, assert_needs_token, attention, files_below, has_ended, restart};

#[test]
fn no_truncated_file_of_a_server_opens_a_guard() {
    try_each_file(Harm::Truncate);
}

#[test]
fn no_garbled_file_of_a_server_opens_a_guard() {
    try_each_file(Harm::Garble);
}

#[test]
fn no_removed_file_of_a_server_opens_a_guard() {
    try_each_file(Harm::Remove);
}

fn try_each_file(harm: Harm) {
    let mut fleet = Fleet::of(&[]);
    eventually("a write", || fleet.attempt("var put -force secret word=kept"));
    fleet.run("operator snapshot save backup.snap");
    fleet.machines[0].kill();
    let (data, whole) = (fleet.machines[0].path("data"), fleet.machines[0].path("whole"));
    fs::rename(&data, &whole).unwrap();
    let mut files = files_below(&whole);
    files.retain(|file| !file.starts_with(whole.join("client")));
    for name in ["backups.json", "identity", "backup.key"] {
        assert!(files.iter().any(|file| file.ends_with(name)), "{name} is not among {files:#?}");
    }
    for file in files {
        assert!(Command::new("cp").arg("-a").args([&whole, &data]).status().unwrap().success());
        let file = data.join(file.strip_prefix(&whole).unwrap());
        println!("{harm:?} {}", file.display());
        harm.apply(&file);
        restart(&mut fleet.machines[0], &[]);
        judge(&mut fleet, &file);
        fleet.machines[0].kill();
        fs::remove_dir_all(&data).unwrap();
    }
}

fn judge(fleet: &mut Fleet, file: &Path) {
    // The commands of the fleet read the machine's role from its grant, which may be the damaged file.
    let has_started = eventually("a start or an end", || {
        let machine = &mut fleet.machines[0];
        if has_ended(machine) { Some(false) } else { machine.log().contains("agent started").then_some(true) }
    });
    if !has_started {
        return assert_names(&fleet.machines[0].log(), file);
    }
    let works = eventually("the variable, or the file's name", || {
        let listed = attention(fleet)?;
        let is_named = listed.contains(file.to_str().unwrap());
        let has_variable =
            || fleet.attempt("operator api -X GET /v1/var/secret").is_ok_and(|json| json.contains("kept"));
        let is_whole = || !file.with_added_extension("damaged").exists() && has_variable();
        if is_named { Ok(false) } else { is_whole().then_some(true).ok_or(listed) }
    });
    assert_needs_token(fleet, &fleet.machines[0], "/v1/var/secret");
    if file.ends_with("backups.json") {
        assert!(!works, "the server has silently forgotten its backup key");
        let key = fleet.machines[0].dir().backup_key_file();
        fleet.run(&format!("operator snapshot save -key-file {} again.snap", key.display()));
        fleet.await_attention("file damaged", false);
    }
}
