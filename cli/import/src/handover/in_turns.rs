//! Moves a job with a static port one machine at a time. Undoing that is the same procedure in the other direction.
//!
//! A cluster gets a slot only when the other's version has given it up and its tasks there have ended. That holds after
//! every request, so the command may be killed at any time.

use api::evaluations::Evaluation;
use api::job::Job;
use api::jobs::RegisterResponse;
use commands::http::Whole;
use model::EvalStatus;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use super::{Handover, Rules};
use crate::cluster::{Cluster, decode};
use crate::job::{self, Submission};
use crate::remains::{allocations, may_run};
use crate::slots::{self, Slot};
use crate::{Error, partial};

const GO_ON: &str = "Each cluster may run a part of it; -move or -back goes on from there";

/// The job in one cluster, as this command has last read or written it.
struct Side<'a> {
    cluster: &'a Cluster,
    whole: &'a Submission,
    /// The job's modify index, or 0. Every write has it as its condition.
    index: u64,
    held: Vec<Slot>,
    /// It runs without a move's constraints.
    is_whole: bool,
}

impl<'a> Side<'a> {
    fn of(cluster: &'a Cluster, whole: &'a Submission, shown: Option<&Whole<Job>>, all: &[Slot]) -> Self {
        let running = shown.filter(|job| job.stop != Some(true));
        let is_whole = running.is_some_and(|job| !partial::runs(job));
        let named = running.into_iter().flat_map(|job| partial::slots(job, cluster.name));
        let held = match is_whole {
            true => all.to_vec(),
            false => named.filter_map(|(slot, is_held)| is_held.then_some(slot)).collect(),
        };
        Side {
            cluster,
            whole,
            index: shown.and_then(|job| job.job_modify_index).unwrap_or(0),
            held,
            is_whole,
        }
    }
}

impl Handover<'_> {
    /// The slots of a move that an earlier command has left unfinished. `present` is the job in the new cluster.
    ///
    /// # Errors
    /// Someone has registered the whole job since, so both clusters want the same machines.
    pub(crate) fn unfinished(&self, present: Option<&Whole<Job>>) -> Result<Vec<Slot>, Error> {
        let both =
            [(self.from.name, self.running), (self.to.name, present.filter(|job| job.stop != Some(true)))];
        let running = both.iter().filter_map(|(cluster, job)| Some((*cluster, (*job)?)));
        let (parts, wholes): (Vec<_>, Vec<_>) = running.partition(|(_, job)| partial::runs(job));
        match (parts.first(), wholes.first()) {
            (None, _) => Ok(Vec::new()),
            (Some((cluster, job)), None) => {
                Ok(partial::slots(job, cluster).into_iter().map(|(slot, _)| slot).collect())
            }
            (Some((part, _)), Some((whole, _))) => Err(Error::Unfit(format!(
                "an unfinished move has left a part of it on {part}, and it was run on {whole} since; stop it on \
                 {part}, and repeat the command with -force. Nothing has changed."
            ))),
        }
    }

    /// Hands over those of `all` slots that the new cluster does not hold yet.
    ///
    /// # Errors
    /// The reason, and where the job runs now.
    pub(crate) async fn in_turns(
        &self,
        wanted: &Submission,
        present: Option<&Whole<Job>>,
        all: &[Slot],
    ) -> Result<(), Error> {
        let before = match self.running {
            Some(old) => Some(Submission::of(self.from, self.name, old, false).await?),
            None => None,
        };
        let mut old = Side::of(self.from, before.as_ref().unwrap_or(wanted), self.running, all);
        let mut new = Side::of(self.to, wanted, present, all);
        self.say("moving it one machine at a time (a static port)");
        let moved = async {
            let registered = self.hand_over(&mut old, &mut new, all, Some(self.interrupt)).await?;
            self.healthy(self.to, &registered, Some(self.interrupt)).await
        };
        if let Err(error) = moved.await {
            let timeout = self.rules.timeout + job::time_to_stop(&old.whole.job);
            let patient = Handover { rules: Rules { timeout, ..self.rules }, ..*self };
            let state = patient.hand_back(&old, &new, all, &error).await;
            let state =
                state.unwrap_or_else(|error| format!("It could not be moved back ({error}). {GO_ON}"));
            return Err(self.told(error, &state));
        }
        self.name_lost_keys(wanted).await;
        let ended = self.await_end(self.from, &old.whole.job, Some(self.interrupt)).await;
        let state = format!("It runs on {}, and may still run on {}", self.to.name, self.from.name);
        ended.map_err(|error| self.told(error, &state))
    }

    /// Ends with the registration of the whole job in `taker`. `interrupt` is `None` while a move is undone.
    async fn hand_over(
        &self,
        giver: &mut Side<'_>,
        taker: &mut Side<'_>,
        all: &[Slot],
        interrupt: Option<&CancellationToken>,
    ) -> Result<RegisterResponse, Error> {
        let mut turn = all.to_vec();
        turn.retain(|slot| !giver.held.contains(slot) && !taker.held.contains(slot));
        if turn.is_empty() && !taker.held.is_empty() && interrupt.is_some() {
            // A command that was killed may not have seen its last machine become healthy.
            let registered =
                RegisterResponse { job_modify_index: taker.index, ..RegisterResponse::default() };
            self.healthy(taker.cluster, &registered, interrupt).await?;
        }
        while !turn.is_empty() || !giver.held.is_empty() {
            if interrupt.is_some_and(CancellationToken::is_cancelled) {
                return Err(Error::Interrupted);
            }
            if turn.is_empty() {
                turn = self.give_up(giver, all).await?;
            }
            // After an interruption, the taker's own tasks may still be shutting down there.
            for side in [&*giver, &*taker] {
                self.until_free(side, &turn, interrupt).await?;
            }
            self.check_not_taken(giver, all, &turn).await?;
            self.say_where("starting", taker.cluster, &turn).await;
            taker.held.append(&mut turn);
            let registered = self.register_held(taker, all).await?;
            let health = self.healthy(taker.cluster, &registered, interrupt).await;
            // A job that has returned on all machines stays there in any case, and must become whole again.
            if interrupt.is_some() || !giver.held.is_empty() {
                health?;
            }
            self.until_filled(taker, interrupt).await?;
        }
        self.write(taker, taker.whole.job.json()).await
    }

    /// Returns where the job runs then.
    async fn hand_back(
        &self,
        old: &Side<'_>,
        new: &Side<'_>,
        all: &[Slot],
        cause: &Error,
    ) -> Result<String, Error> {
        let from = self.from.name;
        // A request that has failed may have taken effect all the same.
        let (mut taker, mut giver) = (self.read_again(old, all).await?, self.read_again(new, all).await?);
        let is_answered = cause.refusal().is_some();
        let is_foreign = giver.index != new.index || (taker.index != old.index && !taker.is_whole);
        // Another command may be moving the job, and two must not hand out the same slot.
        if self.running.is_none() || (is_answered && is_foreign) {
            return Ok(GO_ON.to_owned());
        }
        if taker.is_whole {
            if !std::mem::take(&mut giver.held).is_empty() {
                self.register_held(&mut giver, all).await?;
                self.await_end(self.to, &giver.whole.job, None).await?;
            }
            return Ok(format!("It runs on {from}"));
        }
        self.say(&format!("moving it back to {from}"));
        let registered = self.hand_over(&mut giver, &mut taker, all, None).await?;
        Ok(match self.healthy(self.from, &registered, None).await {
            Ok(()) => format!("It runs on {from} as before"),
            Err(error) => format!("It was started on {from} again, but is not healthy there ({error})"),
        })
    }

    async fn give_up(&self, side: &mut Side<'_>, all: &[Slot]) -> Result<Vec<Slot>, Error> {
        let allocs = allocations(side.cluster, self.name, &side.whole.job).await?;
        let turn = slots::next_turn(&side.whole.job, side.cluster.name, &side.held, &allocs);
        self.say_where("stopping", side.cluster, &turn).await;
        side.held.retain(|slot| !turn.contains(slot));
        let eval_id = self.register_held(side, all).await?.eval_id;
        // Until then, a scheduler may still be placing an allocation of the version before.
        let look = async || {
            let eval: Evaluation =
                side.cluster.get(&format!("/v1/evaluation/{eval_id}"), &self.name.query()).await?;
            Ok((eval.status == EvalStatus::Pending).then(|| "the scheduler has not stopped it".to_owned()))
        };
        if !eval_id.is_empty() {
            self.until(None, look).await?;
        }
        Ok(turn)
    }

    /// Without a slot, the job is stopped in its whole form, which `job start` would bring back.
    async fn register_held(&self, side: &mut Side<'_>, all: &[Slot]) -> Result<RegisterResponse, Error> {
        let job = match side.held.is_empty() {
            true => job::portable(side.whole.job.json(), true),
            false => partial::of(&side.whole.job, side.cluster.name, all, &side.held),
        };
        self.write(side, &job).await
    }

    async fn write(&self, side: &mut Side<'_>, job: &Value) -> Result<RegisterResponse, Error> {
        let version = Submission { job: decode(job)?, source: side.whole.source.clone() };
        let registered =
            version.register(side.cluster, self.name, Some(side.index), self.rules.policy_override).await?;
        side.index = registered.job_modify_index;
        Ok(registered)
    }

    async fn read_again<'a>(&self, side: &Side<'a>, all: &[Slot]) -> Result<Side<'a>, Error> {
        let shown: Option<Whole<Job>> =
            side.cluster.find(&self.name.job_path(""), &self.name.query()).await?;
        Ok(Side::of(side.cluster, side.whole, shown.as_ref(), all))
    }

    async fn check_not_taken(&self, giver: &Side<'_>, all: &[Slot], turn: &[Slot]) -> Result<(), Error> {
        match self.read_again(giver, all).await?.held.iter().any(|slot| turn.contains(slot)) {
            true => Err(Error::Unfit(format!("it was changed on {} meanwhile", giver.cluster.name))),
            false => Ok(()),
        }
    }

    async fn until_free(
        &self,
        side: &Side<'_>,
        turn: &[Slot],
        interrupt: Option<&CancellationToken>,
    ) -> Result<(), Error> {
        let (cluster, proof) = (side.cluster.name, self.proof_of_end(&side.whole.job));
        let look = async || {
            let allocs = allocations(side.cluster, self.name, &side.whole.job).await?;
            let mut left = allocs.iter().filter(|alloc| may_run(alloc, proof));
            let left = left.find(|alloc| turn.iter().any(|slot| slot.has(cluster, alloc)));
            Ok(left.map(|alloc| format!("its allocation on {} has not ended on {cluster}", alloc.node_name)))
        };
        self.until(interrupt, look).await
    }

    /// A system job counts as healthy also without a node that has ceased to fit.
    async fn until_filled(
        &self,
        side: &Side<'_>,
        interrupt: Option<&CancellationToken>,
    ) -> Result<(), Error> {
        let cluster = side.cluster.name;
        let look = async || {
            let mut allocs = allocations(side.cluster, self.name, &side.whole.job).await?;
            allocs.retain(slots::is_live);
            let empty = side.held.iter().find(|slot| !allocs.iter().any(|alloc| slot.has(cluster, alloc)));
            Ok(empty.map(|slot| {
                format!(
                    "{cluster} has not placed group {:?} on the node {}",
                    slot.group,
                    slot.node_in(cluster)
                )
            }))
        };
        self.until(interrupt, look).await
    }

    async fn say_where(&self, verb: &str, cluster: &Cluster, turn: &[Slot]) {
        for slot in turn {
            let id = slot.node_in(cluster.name);
            // The id will do, and a message must not end a move.
            let node: Value = cluster.get(&format!("/v1/node/{id}"), &[]).await.unwrap_or_default();
            let machine = node["Name"].as_str().unwrap_or(id);
            self.say(&format!("{machine}: {verb} group {:?} on {}", slot.group, cluster.name));
        }
    }
}
