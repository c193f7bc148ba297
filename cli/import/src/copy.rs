//! Goes through Nomad's objects kind by kind, and writes those that Drover lacks. It only reads from Nomad.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::job::Job;
use api::nodes::NodeStub;
use futures::StreamExt;
use model::{ErrorCode, NodeStatus};
use sorting::Inserted;
use tokio_util::sync::CancellationToken;

use super::cluster::decode;
use super::connect::Acls;
use super::decide::Action;
use super::kind::{Kind, Listed};
use super::object::Object;
use super::obstacles::{self, Places};
use super::record::{Entry, Record};
use super::report::{Outcome, Report};
use super::stub::Stub;
use super::write::{Nodes, Write, remark};
use super::{Clusters, Error, Name, inputs, job, keys, remains, slots, volumes};
use commands::console::Console;
use commands::http::Whole;

/// Objects in progress at a time. Nomad allows an address 100 connections by default.
const AT_ONCE: usize = 16;
/// Objects after which the record is saved, and an interruption takes effect.
const BATCH: usize = 400;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// One run of the import.
pub(crate) struct Import<'a> {
    pub(crate) clusters: &'a Clusters,
    pub(crate) console: Console,
    pub(crate) interrupt: &'a CancellationToken,
    pub(crate) dry_run: bool,
    pub(crate) force: bool,
}

/// What Drover has when the run begins.
struct Target {
    acls: Acls,
    nodes: Nodes,
    places: Places,
}

impl Import<'_> {
    /// Prints its progress, and returns the report.
    ///
    /// # Errors
    /// When a cluster cannot be reached or refuses the token, or the user interrupts. What was written stays.
    pub(crate) async fn run(&self) -> Result<Report, Error> {
        let mut target = self.target().await?;
        let mut record = Record::load(&self.clusters.drover).await?;
        let mut report = Report::new(self.dry_run);
        if target.acls.nomad && !target.acls.drover {
            report.warn("Drover has no access control, so tokens and policies are left out, and every caller can read the variables");
        }
        for kind in Kind::ALL.into_iter().filter(|kind| target.acls.nomad || !kind.needs_acls()) {
            let theirs = kind.list(&self.clusters.nomad).await?;
            if kind.needs_acls() && !target.acls.drover {
                theirs.keys().for_each(|name| report.add(kind, name, Outcome::of(Action::LeftOut)));
                continue;
            }
            let mut ours = kind.list(&self.clusters.drover).await?;
            let new = theirs.iter().filter(|(name, _)| !ours.contains_key(name));
            target.places.coming.extend(new.filter_map(|(name, Listed { stub, .. })| match kind {
                Kind::CsiVolume => Some(("csi", name.clone())),
                Kind::HostVolume => Some(("host", Name { key: stub.name.clone(), ..name.clone() })),
                _ => None,
            }));
            if kind == Kind::Role {
                follow_renamed_roles(&theirs, &mut ours, &mut record);
            }
            self.copy_all(kind, &target, [&theirs, &ours], &mut record, &mut report).await?;
            // Nomad collects a job that has moved, and an expired token.
            let is_live =
                |listed: &Listed| listed.job.as_ref().map_or(!listed.stub.has_expired(), |job| job.stop);
            let gone = ours.iter().filter(|(name, listed)| !theirs.contains_key(name) && is_live(listed));
            for (name, _) in gone.filter(|(name, _)| record.get(kind, name).is_some()) {
                report.note(
                    kind,
                    name,
                    "Nomad no longer has it; an import deletes nothing, so it stays in Drover",
                );
            }
        }
        Ok(report)
    }

    async fn target(&self) -> Result<Target, Error> {
        let (acls, drover) = (self.clusters.acls().await?, &self.clusters.drover);
        let mut nodes = Nodes::new();
        for node in drover
            .list::<NodeStub>("/v1/nodes", &[])
            .await?
            .iter()
            .filter(|node| node.status == NodeStatus::Ready)
        {
            nodes.entry(node.name.clone()).or_default().push(node.id.clone());
        }
        let names = |listed: Vec<Stub>| listed.iter().map(|one| one.name.clone()).inserted();
        let namespaces = names(drover.list("/v1/namespaces", &[]).await?);
        let pools = names(drover.list("/v1/node/pools", &[]).await?);
        Ok(Target { acls, nodes, places: Places { namespaces, pools, coming: Vec::new() } })
    }

    async fn copy_all(
        &self,
        kind: Kind,
        target: &Target,
        [theirs, ours]: [&BTreeMap<Name, Listed>; 2],
        record: &mut Record,
        report: &mut Report,
    ) -> Result<(), Error> {
        let (all, mut done, mut shown) = (Vec::from_iter(theirs), 0, Instant::now());
        for batch in all.chunks(BATCH) {
            if self.interrupt.is_cancelled() {
                return Err(Error::Interrupted);
            }
            let mut outcomes = Vec::new();
            let work = batch.iter().map(|&(name, listed)| {
                let (present, recorded) = (ours.get(name), record.get(kind, name));
                let object = Object { kind, name, listed, present, recorded };
                async move { (name, self.copy_or_refuse(target, &object).await) }
            });
            let mut work = futures::stream::iter(work).buffered(AT_ONCE);
            let mut failure = Ok(());
            while let Some((name, outcome)) = work.next().await {
                match outcome {
                    Ok(outcome) => outcomes.push((name, outcome)),
                    Err(error) => {
                        failure = Err(error);
                        break;
                    }
                }
                done += 1;
                if done == all.len() || shown.elapsed() >= PROGRESS_INTERVAL {
                    self.console.error(format!("==> {}: {done} of {}", kind.layout().noun, all.len()));
                    shown = Instant::now();
                }
            }
            drop(work);
            for (name, outcome) in outcomes {
                outcome.entry.into_iter().for_each(|entry| record.set(kind, name, entry));
                report.add(kind, name, outcome);
            }
            // After a failure too, so that the next run knows what this one wrote.
            let saved = if self.dry_run { Ok(()) } else { record.save(&self.clusters.drover).await };
            failure.and(saved)?;
        }
        Ok(())
    }

    /// One object that cannot be copied does not hold up the others.
    async fn copy_or_refuse(&self, target: &Target, object: &Object<'_>) -> Result<Outcome, Error> {
        let error = match self.copy(target, object).await {
            Ok(outcome) => return Ok(outcome),
            Err(error) => error,
        };
        let Some(why) = error.refusal() else { return Err(error) };
        let why = match error {
            Error::Request { cluster, .. } if cluster == self.clusters.nomad.name => {
                format!("Nomad answers: {why}")
            }
            Error::Request { .. } if object.kind == Kind::Job => {
                obstacles::advised(&why, error.has_code(ErrorCode::NeedsConsul))
            }
            _ => why,
        };
        Ok(Outcome::of(Action::Refused).with(why))
    }

    async fn copy(&self, target: &Target, one: &Object<'_>) -> Result<Outcome, Error> {
        let (&Object { kind, name, listed, present, .. }, drover) = (one, &self.clusters.drover);
        if let Some(outcome) = one.settled(self.dry_run) {
            return Ok(outcome);
        }
        let Some(object) = kind.read(&self.clusters.nomad, name, listed).await? else {
            return Ok(
                Outcome::of(Action::LeftOut).with("Nomad lists it, but answers that it does not exist")
            );
        };
        if let Some(why) = one.without_use(drover, &object)? {
            return Ok(Outcome::of(Action::LeftOut).with(why));
        }
        let facts = one.facts();
        let is_equal = facts.is_as_recorded() || one.is_equal(drover, &object).await?;
        let mut outcome = Outcome::of(facts.action(is_equal, self.force));
        let write = Write { kind, name, listed, object: &object, present };
        let index = match outcome.action {
            Action::Kept if present.is_none() => {
                return Ok(outcome.with("it was deleted in Drover; -force brings it back"));
            }
            Action::Kept => return Ok(outcome.with("it was changed in Drover; -force overwrites it")),
            Action::Unchanged => facts.drover.filter(|_| !self.dry_run),
            _ => {
                write.check(drover, &target.nodes).await?;
                if self.dry_run {
                    None
                } else {
                    Some(write.send(self.clusters, &target.nodes, &mut outcome.notes).await?)
                }
            }
        };
        outcome.entry = index.map(|drover| Entry { nomad: listed.index, drover });
        outcome.notes.extend(remark(kind, &object)?);
        if kind == Kind::Job {
            outcome.notes.extend(keys::of_nomad(&decode(&object)?));
        }
        if kind == Kind::Job && self.dry_run {
            self.foresee_move(target, name, &decode(&object)?, &mut outcome).await?;
        } else if kind == Kind::Job && outcome.action == Action::Unchanged {
            // An interrupted run may have registered the job and not tagged it.
            job::hold(drover, name).await?;
        }
        Ok(outcome)
    }

    async fn foresee_move(
        &self,
        target: &Target,
        name: &Name,
        job: &Whole<Job>,
        outcome: &mut Outcome,
    ) -> Result<(), Error> {
        let Clusters { nomad, drover } = self.clusters;
        let trial = obstacles::of_trial(drover, &target.places, name, job).await?;
        let attached = volumes::attached(nomad, name, job).await?;
        let takes_turns = attached.is_empty()
            && job::exclusive(job).is_some()
            && slots::can_take_turns(job, &remains::allocations(nomad, name, job).await?);
        outcome.route = route(job, trial.obstacles.is_empty(), !attached.is_empty(), takes_turns);
        outcome.notes.extend(job::mixed_versions(nomad, name, job).await?);
        outcome.notes.extend(volumes::other_user(nomad, name, &attached).await?);
        outcome
            .notes
            .extend([trial.obstacles, trial.notes, inputs::services(nomad, name, job).await?].concat());
        outcome.notes.extend(obstacles::cautions(job).map(str::to_owned));
        Ok(())
    }
}

/// Files each role of Drover's under the name that Nomad has for its id. Tokens refer to the id, so a second role
/// under the new name would leave them with the old rights.
fn follow_renamed_roles(
    theirs: &BTreeMap<Name, Listed>,
    ours: &mut BTreeMap<Name, Listed>,
    record: &mut Record,
) {
    let names: BTreeMap<_, _> = theirs.iter().map(|(name, role)| (role.stub.id.as_str(), name)).inserted();
    let new_name = |role: &Listed| names.get(role.stub.id.as_str()).copied();
    let renamed = ours.extract_if(.., |name, role| new_name(role).is_some_and(|new| new != name));
    let renamed =
        Vec::from_iter(renamed.map(|(former, role)| (record.get(Kind::Role, &former), former, role)));
    for (recorded, former, role) in renamed {
        let name = new_name(&role).unwrap_or(&former).clone();
        recorded.into_iter().for_each(|entry| record.set(Kind::Role, &name, entry));
        ours.insert(name, role);
    }
}

/// How a job would move, for the dry run's table.
fn route(job: &Job, would_run: bool, is_attached: bool, takes_turns: bool) -> String {
    match job::stops_first(job).or(is_attached.then_some(volumes::ATTACHED)) {
        _ if !would_run => "it would not run".to_owned(),
        _ if job.stop == Some(true) => "it is stopped".to_owned(),
        Some(why) if takes_turns => format!("it moves one machine at a time: {why}"),
        Some(why) => format!("it stops on Nomad first: {why}"),
        None => "it starts on Drover first".to_owned(),
    }
}
