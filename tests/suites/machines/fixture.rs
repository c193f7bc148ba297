//! This build must start the first machine of each release. `tests/fixtures/machine-*.tar.gz` has what `cluster init`
//! and the agent have stored, and `DROVER_FIXTURE=write` adds that of this build. Its keys protect nothing.

use std::fs::{self, File};
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde_json::{Value, json};

use super::fleet::Fleet;
use super::machine::Machine;
use crate::upgrades::fixture::{fixtures, is_asked_to_write, pack};

const NOTES: &str = "notes.json";

#[test]
fn the_first_machine_of_every_release_starts_and_admits_another() {
    if is_asked_to_write() {
        write(&fixtures().join(format!("machine-v{}.tar.gz", env!("CARGO_PKG_VERSION"))));
    }
    let mut archives = Vec::from_iter(fs::read_dir(fixtures()).unwrap().map(Result::unwrap));
    archives.retain(|entry| entry.file_name().to_string_lossy().starts_with("machine-"));
    assert!(!archives.is_empty(), "there is no fixture");
    archives.iter().for_each(|entry| open(&entry.path()));
}

/// The texts of `agent.hcl` that differ in each run.
fn places(machine: &Machine) -> Vec<String> {
    machine.ports.iter().map(u16::to_string).chain([machine.path("").display().to_string()]).collect()
}

fn members(fleet: &Fleet) -> Value {
    fleet.members().iter().map(|one| json!([one["ID"], one["Name"], one["Role"]])).collect()
}

fn open(archive: &Path) {
    let first = Machine::new("m0");
    tar::Archive::new(GzDecoder::new(File::open(archive).unwrap())).unpack(first.path("")).unwrap();
    let notes: Value = serde_json::from_slice(&fs::read(first.path(NOTES)).unwrap()).unwrap();
    for (number, place) in places(&first).iter().enumerate() {
        first.edit(&format!("<{number}>"), place);
    }
    let mut fleet = Fleet::founded_by(first, notes["Founded"].clone());
    assert_eq!(members(&fleet), notes["Members"], "{}", archive.display());
    let mut node = Machine::new("new");
    node.join(&fleet.machines[0].rpc(), notes["Token"].as_str().unwrap()).unwrap();
    node.start();
    fleet.machines.push(node);
    fleet.await_whole();
}

/// Its certificate expires within minutes, so the fixture behaves the same on every later day.
fn write(archive: &Path) {
    let mut fleet = Fleet::on(Machine::new("m0"), "5m", &[]);
    let token = fleet.token("-uses=2 -ttl=87000h -node-pool=spot");
    Machine::new("absent").join(&fleet.machines[0].rpc(), &token).unwrap();
    let notes = json!({ "Founded": fleet.founded, "Token": token, "Members": members(&fleet) });
    let first = &mut fleet.machines[0];
    first.kill();
    fs::write(first.path(NOTES), notes.to_string()).unwrap();
    for (number, place) in places(first).iter().enumerate() {
        first.edit(place, &format!("<{number}>"));
    }
    let file = File::create_new(archive).expect("the fixture of a release never changes");
    let mut packed = tar::Builder::new(GzEncoder::new(file, Compression::best()));
    for dir in ["etc", "data"] {
        pack(&mut packed, &first.path(""), Path::new(dir));
    }
    packed.append_path_with_name(first.path(NOTES), NOTES).unwrap();
    packed.into_inner().unwrap().finish().unwrap();
}
