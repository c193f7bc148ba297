//! What a restore does to the CA, the members and the join tokens.

use serde_json::Value;

use super::fails;
use super::fleet::Fleet;
use super::machine::Machine;

#[test]
fn new_servers_take_over_the_ca_and_also_a_node_that_is_younger_than_the_backup() {
    let mut old = Fleet::of(&["node", "node"]);
    let (older_task, token) = (old.run_job("older", 1, &Value::Null), old.token("-uses=0"));
    old.run("cluster remove m2");
    let removed = old.machines.pop().unwrap();
    let mut job = tests::job::raw_exec("younger", "service", 1, "/bin/sleep", &["600"]);
    job["Job"]["Constraints"] =
        serde_json::json!([{ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "m2" }]);
    old.write("job.json", &job.to_string());
    old.run("job run -detach -json job.json");
    old.run("operator snapshot save backup.snap");
    old.write("backup.key", old.founded["BackupKey"].as_str().unwrap());
    old.add("node");
    let younger_task = old.running("younger");

    let mut first = old.machines.remove(0);
    let former = first.id();
    first.reinstall();
    let mut new = Fleet::on(first, "720h", &["server", "server"]);
    let desk = old.desk.path().display();
    fails(new.attempt(&format!("operator snapshot restore {desk}/backup.snap")), "-key-file");
    let files = format!("-key-file {desk}/backup.key {desk}/backup.snap");
    let report = new.run(&format!("operator snapshot restore -dry-run {files}"));
    assert!(
        ["m0, role both", "m1, role node", "join token"].iter().all(|text| report.contains(text)),
        "{report}"
    );
    new.run(&format!("operator snapshot restore {files}"));

    // The operator has the former CA and token.
    old.machines.append(&mut new.machines);
    old.await_whole();
    old.run(&format!("cluster remove -force {former}"));
    assert_eq!([old.running("older"), old.running("younger")], [older_task, younger_task]);
    let (server, younger) = (old.machines[2].rpc(), &old.machines[1]);
    Machine::new("scaled").join(&server, &token).unwrap();
    old.run(&format!("cluster remove {}", younger.id()));
    for machine in [&removed, younger] {
        fails(machine.join_by_force(&server, &token), "its key stays out");
    }
}

#[test]
fn force_keeps_the_key_of_a_node_that_a_restore_has_lost() {
    let mut old = Fleet::of(&[]);
    old.run("operator snapshot save backup.snap");
    old.write("backup.key", old.founded["BackupKey"].as_str().unwrap());
    let lost = Machine::new("lost");
    lost.join(&old.machines[0].rpc(), &old.token("")).unwrap();
    let id = lost.id();
    old.machines.clear();

    let mut new = Fleet::of(&[]);
    let desk = old.desk.path().display();
    new.run(&format!("operator snapshot restore -key-file {desk}/backup.key {desk}/backup.snap"));
    new.founded = old.founded.clone();
    new.await_whole();
    // The node's certificate now proves nothing, so the node cannot return by itself.
    new.run("cluster ca rotate -distrust");
    let (server, token) = (new.machines[0].rpc(), new.token(""));
    fails(lost.join(&server, &token), "-force");
    lost.join_by_force(&server, &token).unwrap();
    assert_eq!(lost.id(), id);
}

#[test]
fn the_clusters_own_backup_revives_no_machine_token_or_ca() {
    let mut fleet = Fleet::of(&["node"]);
    let token = fleet.token("-uses=0");
    fleet.run("operator snapshot save backup.snap");
    fleet.run("cluster remove m1");
    let removed = fleet.machines.pop().unwrap();
    fleet.run("cluster ca rotate -distrust");
    fleet.add("node");
    let ca = fleet.run("cluster ca show -pem");
    fleet.run("operator snapshot restore backup.snap");
    fleet.machines[0].start();
    fleet.await_whole();
    assert_eq!((fleet.run("cluster ca show -pem"), fleet.members().len()), (ca, 2));
    fails(removed.join(&fleet.machines[0].rpc(), &token), "no longer a member");
    fails(Machine::new("new").join(&fleet.machines[0].rpc(), &token), "was revoked");
}

#[test]
fn an_only_server_that_has_lost_its_state_and_its_backup_key_is_told_each_step() {
    let mut old = Fleet::of(&["node"]);
    let task = old.run_job("web", 1, &Value::Null);
    old.run("operator snapshot save -no-key backup.snap");
    let mut first = old.machines.remove(0);
    first.kill();
    std::fs::remove_dir_all(first.path("data/server")).unwrap();
    first.start();
    first.await_log("restore a backup");
    assert!(first.reset().unwrap().contains("a reset ends the cluster"));
    assert!(first.reset().unwrap().contains("Nothing changed"));

    let mut new = Fleet::on(first, "720h", &[]);
    let restore = format!("operator snapshot restore -no-key {}/backup.snap", old.desk.path().display());
    fails(new.attempt(&restore), "without server.snapshot_key_file");
    new.machines[0].edit("snapshot_key_file", "# snapshot_key_file");
    new.machines[0].start();
    new.await_whole();
    new.run(&restore);
    new.founded = old.founded.clone();
    old.machines[0].join_by_force(&new.machines[0].rpc(), &new.token("")).unwrap();
    new.machines.append(&mut old.machines);
    new.await_whole();
    assert_eq!(new.running("web"), task);
}
