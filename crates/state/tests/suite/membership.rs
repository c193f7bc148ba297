//! Tests that the key of a removed machine stays out, and that the records of such keys are bounded.

use model::machine::{
    COLLECTED_KEYS_MAX, CaRoot, ClusterCa, JoinToken, Machine, MachineRefusal, MachineRole,
};
use model::{FeatureLevel, Node, NodeId};
use state::{Command, Envelope, MachineStanding, MembershipChange, Operation, Outcome, Seed, State};
use test_cluster::{Cluster, Setup};
use uuid::Uuid;

use crate::restore::{apply, restore};

const SEED: Seed = Seed(Uuid::from_u128(7));

fn machine(number: usize) -> Machine {
    Machine { id: NodeId(Uuid::from_u128(number as u128)), ..Machine::default() }
}

fn command(change: MembershipChange) -> Command {
    Command::Operate { operation: Operation::ChangeMembership { change: Box::new(change) } }
}

/// A cluster whose one root has its name, with a token of any number of uses.
fn founded(name: &str, level: FeatureLevel) -> State {
    let mut state = Cluster::new(Setup { level, ..Setup::default() }).state;
    let roots = vec![CaRoot { pin: name.to_owned(), ..CaRoot::default() }];
    let ca = ClusterCa { origin: name.to_owned(), roots, ..ClusterCa::default() };
    let tokens = vec![JoinToken { expires_at: i64::MAX, ..JoinToken::default() }];
    apply(&mut state, command(MembershipChange::Found { ca, founder: machine(0), tokens }));
    state
}

fn join(state: &mut State, number: usize) -> Outcome {
    let change = MembershipChange::Join { machine: machine(number), secret_hash: String::new() };
    apply(state, command(change)).outcome
}

fn remove(state: &mut State, number: usize) {
    apply(state, command(state.removal_of(machine(number).id, SEED, false)));
}

#[track_caller]
fn assert_stays_out(state: &mut State, number: usize) {
    assert_eq!(join(state, number), Outcome::Refused(MachineRefusal::RemovedKey.into()));
    assert_eq!(state.standing_of(&machine(number), None), MachineStanding::Removed);
}

#[test]
fn no_token_admits_a_removed_key() {
    let mut state = founded("own", FeatureLevel::KNOWN);
    join(&mut state, 1);
    remove(&mut state, 1);
    assert_stays_out(&mut state, 1);
    assert_eq!(state.join_tokens().next().unwrap().uses, 1);
}

/// A follower admits an agent by its own state, in which the removal may still be missing.
#[test]
fn a_registration_that_follows_the_removal_brings_no_node_back() {
    let mut state = founded("own", FeatureLevel::KNOWN);
    let id = machine(1).id;
    let register = || Command::RegisterNode { node: Box::new(Node { id, ..Node::default() }), seed: SEED };
    join(&mut state, 1);
    assert_eq!(apply(&mut state, register()).outcome, Outcome::Done);
    remove(&mut state, 1);
    assert_eq!(apply(&mut state, register()).outcome, Outcome::Refused(MachineRefusal::RemovedKey.into()));
    assert!(state.node(id).is_none());
}

#[test]
fn its_certificate_shows_a_machine_that_was_removed_without_a_record() {
    let mut state = founded("own", FeatureLevel::RELEASE_0_5);
    join(&mut state, 1);
    let claimed = state.machine(machine(1).id).cloned().unwrap();
    apply(&mut state, command(MembershipChange::Remove { id: claimed.id, seed: SEED }));
    assert_eq!(state.removed_key(claimed.id), None);
    let root = state.cluster_ca().unwrap().roots.first();
    assert_eq!(state.standing_of(&claimed, root), MachineStanding::Removed);
    assert_eq!(state.standing_of(&claimed, None), MachineStanding::Stranger);
}

#[test]
fn a_restore_keeps_the_removals_of_both_sides() {
    let mut backup = founded("old", FeatureLevel::KNOWN);
    join(&mut backup, 1);
    join(&mut backup, 2);
    remove(&mut backup, 1);
    let mut state = founded("new", FeatureLevel::KNOWN);
    restore(&mut state, &backup);
    assert_stays_out(&mut state, 1);

    let own_backup = state.clone();
    remove(&mut state, 2);
    for again in [&backup, &own_backup] {
        restore(&mut state, again);
        assert_stays_out(&mut state, 2);
    }
}

#[test]
fn a_server_of_a_backup_does_not_pass_for_its_running_namesake() {
    let join_as_server = |state: &mut State, number, address: &str| {
        let secret_hash = "for servers".to_owned();
        let token = JoinToken {
            role: MachineRole::Both,
            secret_hash: secret_hash.clone(),
            expires_at: i64::MAX,
            ..JoinToken::default()
        };
        apply(state, command(MembershipChange::CreateToken { token }));
        let machine = Machine { name: "db".to_owned(), address: address.to_owned(), ..machine(number) };
        apply(state, command(MembershipChange::Join { machine, secret_hash }));
    };
    // The former server has joined later by its own log, and the new one may since have taken over its address.
    for first_address in ["10.0.0.1", "10.0.0.2"] {
        let mut backup = founded("old", FeatureLevel::KNOWN);
        join(&mut backup, 9);
        join_as_server(&mut backup, 2, "10.0.0.1");
        let mut state = founded("new", FeatureLevel::KNOWN);
        join_as_server(&mut state, 1, first_address);
        restore(&mut state, &backup);
        assert!(state.machine(machine(2).id).is_some());
        assert_eq!(state.server_named("db", Some("10.0.0.1")).unwrap().id, machine(1).id);
    }
}

#[test]
fn ephemeral_machines_displace_only_the_oldest_of_their_kind() {
    let mut state = founded("own", FeatureLevel::KNOWN);
    remove(&mut state, 1);
    // The ids fall as the time rises, so the order of the table is not that of age.
    let (first, last) = (COLLECTED_KEYS_MAX + 10, 10);
    for (number, seconds) in (last..=first).rev().zip(1..) {
        let id = machine(number).id;
        let change = match number == last {
            true => state.removal_of(id, SEED, true),
            false => MembershipChange::Expel { id, seed: SEED, is_collected: true, displaced: Vec::new() },
        };
        state.apply(Envelope {
            trace: String::new(),
            now_ns: seconds * 1_000_000_000,
            command: command(change),
        });
    }
    let is_recorded = |number| state.removed_key(machine(number).id).is_some();
    assert_eq!([1, first, first - 1, last].map(is_recorded), [true, false, true, true]);
}
