//! `-move` and `-back`: finds where a job runs, chooses the version to start, and keeps the tag and the record in step.

use api::agent::Members;
use api::job::Job;
use api::jobs::JobStub;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use super::cluster::Cluster;
use super::handover::{Handover, Rules};
use super::job::{self, Submission};
use super::kind::Kind;
use super::record::{Entry, Record};
use super::{Clusters, Error, Name, inputs, keys, obstacles};
use commands::console::Console;
use commands::http::Whole;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    ToDrover,
    ToNomad,
}

/// The moves of one command.
pub(crate) struct Moves<'a> {
    pub(crate) clusters: &'a Clusters,
    pub(crate) direction: Direction,
    pub(crate) rules: Rules,
    pub(crate) dry_run: bool,
    pub(crate) console: Console,
    pub(crate) interrupt: &'a CancellationToken,
}

impl Moves<'_> {
    /// Finds each job in Drover by its whole id, so that a mistake shows before the first job moves. `namespace` may be
    /// `*`.
    pub(crate) async fn names(&self, namespace: &str, ids: &[String]) -> Result<Vec<Name>, Error> {
        let mut names = Vec::new();
        for id in ids {
            let mut stubs = self
                .clusters
                .drover
                .list::<JobStub>("/v1/jobs", &[("namespace", namespace), ("prefix", id)])
                .await?;
            stubs.retain(|stub| stub.id == *id);
            names.push(match stubs.as_slice() {
                [stub] => Name { namespace: stub.namespace.clone(), key: id.clone() },
                [] => return Err(self.not_found(namespace, id).await),
                _ => {
                    return Err(Error::Unfit(format!(
                        "several namespaces have a job {id:?}; name one with -namespace"
                    )));
                }
            });
        }
        Ok(names)
    }

    async fn not_found(&self, namespace: &str, id: &str) -> Error {
        let all =
            self.clusters.drover.list::<JobStub>("/v1/jobs", &[("namespace", "*"), ("prefix", id)]).await;
        let advice = match all.iter().flatten().find(|stub| stub.id == id) {
            Some(stub) => format!("it has one with -namespace={}", stub.namespace),
            None => "run `drover import` first".to_owned(),
        };
        Error::Unfit(format!("Drover has no job {id:?} in namespace {namespace:?}; {advice}"))
    }

    /// Moves the jobs in order, and prints a line for each.
    ///
    /// # Errors
    /// At the first job that does not move, because later ones may depend on it.
    pub(crate) async fn run(&self, names: &[Name]) -> Result<(), Error> {
        let mut record = Record::load(&self.clusters.drover).await?;
        for (done, name) in (1..).zip(names) {
            match self.one(name, &mut record).await {
                Ok(result) => self.console.line(format!("Job {name} {result}")),
                Err(error) => {
                    let rest = Vec::from_iter(names[done..].iter().map(Name::to_string)).join(", ");
                    let rest = if rest.is_empty() { rest } else { format!(" Not tried: {rest}") };
                    return Err(Error::Unfit(format!("job {name}: {error}{rest}")));
                }
            }
        }
        Ok(())
    }

    async fn one(&self, name: &Name, record: &mut Record) -> Result<String, Error> {
        let Clusters { nomad, drover } = self.clusters;
        if self.interrupt.is_cancelled() {
            return Err(Error::Interrupted);
        }
        let theirs: Option<Whole<Job>> = nomad.find(&name.job_path(""), &name.query()).await?;
        let ours: Whole<Job> = drover.get(&name.job_path(""), &name.query()).await?;
        let (from, to, old, new) = match self.direction {
            Direction::ToDrover => (nomad, drover, theirs.as_ref(), Some(&ours)),
            Direction::ToNomad => (drover, nomad, Some(&ours), theirs.as_ref()),
        };
        let running = old.filter(|job| job.stop != Some(true));
        if let Some(why) = running.and_then(|job| job::left_out(job)) {
            return Err(Error::Unfit(format!("{why} on {}, so it does not move.", from.name)));
        }
        let &Moves { rules, console, interrupt, .. } = self;
        let handover = Handover { from, to, name, running, rules, console, interrupt };
        let recorded = record.get(Kind::Job, name);
        let unfinished = handover.unfinished(new)?;
        let (result, is_copy) = match (running, new.filter(|job| job.stop != Some(true))) {
            _ if self.dry_run && !unfinished.is_empty() => {
                return Ok(format!("has moved in part, and the rest would start on {}", to.name));
            }
            (_, Some(job)) if !unfinished.is_empty() => {
                let wanted = Submission::of(to, name, job, false).await?;
                self.check_inputs(&handover, job, record).await?;
                let moved = handover.in_turns(&wanted, new, &unfinished).await;
                (moved.map(|()| format!("runs on {}", to.name)), true)
            }
            (None, Some(_)) => (Ok(format!("already runs on {}", to.name)), false),
            (Some(_), Some(_)) if self.dry_run => {
                return Ok(format!("runs in both clusters, and would stop on {}", from.name));
            }
            (Some(old), Some(new)) => {
                self.check_inputs(&handover, new, record).await?;
                (handover.finish(old, new).await.map(|()| format!("runs on {}", to.name)), false)
            }
            (None, None) if !self.rules.force => {
                return Err(Error::Unfit(format!(
                    "it runs in neither cluster; -force starts it on {}.",
                    to.name
                )));
            }
            (_, None) => {
                let (holder, job) = self.version(theirs.as_ref(), &ours, recorded)?;
                let mut wanted = Submission::of(holder, name, job, false).await?;
                self.translate(&handover, &mut wanted, new).await?;
                self.check_inputs(&handover, job, record).await?;
                let is_copy = self.direction == Direction::ToNomad || holder.name == nomad.name;
                (self.start(&handover, &wanted, new).await, is_copy)
            }
        };
        if self.dry_run {
            return result;
        }
        let nomad_index = theirs.as_ref().map_or(0, index);
        let is_copy = is_copy && (result.is_ok() || self.direction == Direction::ToDrover);
        let settled = self.settle(name, record, is_copy.then_some((nomad_index, index(&ours)))).await;
        let result = result?;
        settled.map_err(|error| {
            Error::Unfit(format!("it {result}, but its tag or its record is outdated: {error}"))
        })?;
        Ok(result)
    }

    /// The version to start, and the cluster that has its source.
    fn version<'a>(
        &'a self,
        theirs: Option<&'a Whole<Job>>,
        ours: &'a Whole<Job>,
        recorded: Option<Entry>,
    ) -> Result<(&'a Cluster, &'a Whole<Job>), Error> {
        let Clusters { nomad, drover } = self.clusters;
        let Some(theirs) = theirs.filter(|_| self.direction == Direction::ToDrover) else {
            return Ok((drover, ours));
        };
        match recorded {
            // Nomad may have a later version or other counts than the import saw.
            Some(entry) if entry.drover == index(ours) => Ok((nomad, theirs)),
            _ if theirs.stop == Some(true) => Ok((drover, ours)),
            _ if self.rules.force => Ok((nomad, theirs)),
            Some(entry) if entry.nomad == index(theirs) => Ok((drover, ours)),
            _ => Err(Error::Unfit(
                "both clusters have a version of their own. -force starts Nomad's; for Drover's, use `drover job start` and then -move."
                    .to_owned(),
            )),
        }
    }

    /// Gives the job the form of the cluster that is to run it, which has it as `present`, and says what that changes.
    async fn translate(
        &self,
        handover: &Handover<'_>,
        wanted: &mut Submission,
        present: Option<&Whole<Job>>,
    ) -> Result<(), Error> {
        if self.direction == Direction::ToDrover {
            keys::of_nomad(&wanted.job).iter().for_each(|note| handover.say(note));
            return wanted.rewrite(keys::to_newer);
        }
        let own = Vec::from_iter(wanted.rewrite(keys::strip_drovers)?).join(", ");
        if !own.is_empty() {
            handover
                .unless_forced(&format!("Nomad does not have {own}"), "-force starts the job without that")?;
            // It no longer describes the job.
            wanted.source = Value::Null;
        }
        if job::groups(&wanted.job).iter().any(|group| group.disconnect.is_some())
            && !has_disconnect(handover.to, present).await?
        {
            wanted.rewrite(keys::to_older)?;
        }
        Ok(())
    }

    async fn check_inputs(
        &self,
        handover: &Handover<'_>,
        job: &Whole<Job>,
        record: &Record,
    ) -> Result<(), Error> {
        let &Handover { from, name, .. } = handover;
        let found = inputs::variables(self.clusters, self.direction, record, name, job).await?;
        if !found.outdated.is_empty() {
            let what = format!(
                "these of its variables have changed on {} since the import: {}",
                from.name,
                found.outdated.join(", ")
            );
            let advice = match self.direction {
                Direction::ToDrover => {
                    "run `drover import` again, and make those equal by hand that it leaves alone; or give -force to use Drover's"
                }
                Direction::ToNomad => "change them on Nomad too, or give -force to use Nomad's",
            };
            handover.unless_forced(&what, advice)?;
        }
        if !found.others.is_empty() {
            handover.say(&format!(
                "it may read variables that differ between the clusters: {}",
                found.others.join(", ")
            ));
        }
        inputs::services(from, name, job).await?.iter().for_each(|note| handover.say(note));
        Ok(())
    }

    async fn start(
        &self,
        handover: &Handover<'_>,
        wanted: &Submission,
        present: Option<&Whole<Job>>,
    ) -> Result<String, Error> {
        let (from, to) = (handover.from.name, handover.to.name);
        if wanted.job.multiregion.is_some() {
            return Err(Error::Unfit(format!(
                "it has a multiregion block; run it on {to} with `job run` first."
            )));
        }
        let found = if self.direction == Direction::ToDrover {
            [obstacles::of_tasks(&wanted.job), obstacles::of_mesh(handover.to, &wanted.job).await?].concat()
        } else {
            Vec::new()
        };
        if !found.is_empty() {
            return Err(Error::Unfit(format!("{}. Nothing has changed.", found.join("; "))));
        }
        obstacles::cautions(&wanted.job).for_each(|caution| handover.say(caution));
        if self.dry_run {
            let stops_first = handover.plan(wanted).await?;
            if !handover.slots(wanted).await?.is_empty() {
                return Ok(format!("would move to {to} one machine at a time (a static port)"));
            }
            handover.homes_in(handover.to, wanted).await?;
            return Ok(match stops_first {
                Some(why) => format!("would stop on {from} first ({why}), and then start on {to}"),
                None => format!("would start on {to}, and then stop on {from}"),
            });
        }
        match handover.unfinished(present)?.as_slice() {
            [] => handover.run(wanted, present).await?,
            slots => handover.in_turns(wanted, present, slots).await?,
        }
        Ok(format!("runs on {to}"))
    }

    /// Tags the job in Drover if it is stopped there, and only then. `copied` has the indexes in Nomad and Drover before
    /// the move, if the move has given both the same version.
    async fn settle(
        &self,
        name: &Name,
        record: &mut Record,
        copied: Option<(u64, u64)>,
    ) -> Result<(), Error> {
        let drover = &self.clusters.drover;
        let ours: Whole<Job> = drover.get(&name.job_path(""), &name.query()).await?;
        if ours.stop != Some(true) {
            return job::release(drover, name).await;
        }
        job::hold(drover, name).await?;
        if let Some((nomad, _)) = copied.filter(|(_, before)| *before != index(&ours)) {
            record.set(Kind::Job, name, Entry { nomad, drover: index(&ours) });
        }
        record.save(drover).await
    }
}

/// True if this Nomad knows the `disconnect` block, which came with 1.8. A job that it shows tells best.
async fn has_disconnect(nomad: &Cluster, shown: Option<&Whole<Job>>) -> Result<bool, Error> {
    if let Some(job) = shown {
        return Ok(job.as_sent("TaskGroups")[0].get("Disconnect").is_some());
    }
    let members: Members = nomad.get("/v1/agent/members", &[]).await?;
    let build =
        members.members.first().and_then(|member| member.tags.get("build")).map_or("", String::as_str);
    Ok(!["1.4.", "1.5.", "1.6.", "1.7."].iter().any(|older| build.starts_with(older)))
}

fn index(job: &Whole<Job>) -> u64 {
    job.job_modify_index.unwrap_or(0)
}
