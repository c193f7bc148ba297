//! A story of several regions, called `r0`, `r1` and so on, and their one job `a`. Its steps are:
//!
//! - `rollout [in=N] [at_once=N] [on_failure=WORD] WORDS`: registers the job in all regions, or in the first N only.
//!   A word such as `r1:run=crash` holds in one region.
//! - `cut rN` and `heal`: the region neither gets answers nor gives them, until all links heal.
//! - `rN STEP`: a step of `step.rs` in one region. `all STEP` takes it in each.
//! - `wait N`.

mod check;

use std::collections::{BTreeMap, BTreeSet};

use model::id::{JobKey, RolloutId};
use model::job::Multiregion;
use model::job::multiregion::{MultiregionRegion, MultiregionStrategy};
use model::{DeploymentId, Job};
use state::{Command, Operation, Standing};

use crate::Breach;
use crate::job::{job, number};
use crate::world::World;

/// Longer than the deployments of all regions take one after the other, s.
const SETTLE_MAX_S: usize = 600;
/// How long no deployment may change before the regions count as settled, s.
const QUIET_S: usize = 4;

#[derive(Default)]
struct Federation {
    worlds: Vec<World>,
    cut: BTreeSet<usize>,
    /// What the others last told each region about its deployment. It decides a second after it has asked.
    answers: BTreeMap<(usize, DeploymentId), BTreeMap<String, Standing>>,
    /// The regions in which an operator has unblocked something.
    unblocked: BTreeSet<usize>,
    /// The regions in which an operator has stopped or purged the copy of a rollout.
    stopped: BTreeSet<(usize, RolloutId)>,
    /// The last rollout, and whether it reached all regions.
    latest: (RolloutId, bool),
}

pub(crate) fn tell<'a>(
    count: usize,
    lines: impl Iterator<Item = &'a str>,
    verbose: bool,
) -> Result<(), Breach> {
    let worlds = (0..count).map(|_| World::new(verbose, model::FeatureLevel::KNOWN)).collect();
    let mut all = Federation { worlds, ..Federation::default() };
    for line in lines {
        all.step(line)?;
    }
    all.settle()?;
    all.worlds.iter_mut().try_for_each(World::end)
}

fn key() -> JobKey {
    JobKey::new("default", "a")
}

impl Federation {
    fn step(&mut self, line: &str) -> Result<(), Breach> {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        let region = |name: &str| number(name.trim_start_matches('r')).unsigned_abs() as usize;
        match verb {
            "wait" => (0..number(rest)).try_for_each(|_| self.tick())?,
            "cut" => drop(self.cut.insert(region(rest))),
            "heal" => self.cut.clear(),
            "rollout" => self.roll_out(rest),
            "all" => self.worlds.iter_mut().for_each(|world| world.step(rest)),
            name => {
                self.unblocked.extend(rest.starts_with("unblock").then_some(region(name)));
                let job = self.worlds.get(region(name)).and_then(|world| world.state.job(&key()));
                let stopped = job.filter(|_| ["stop a", "purge a"].contains(&rest));
                self.stopped.extend(stopped.map(|job| (region(name), job.rollout_id)));
                self.worlds.get_mut(region(name)).into_iter().for_each(|world| world.step(rest));
            }
        }
        self.check()
    }

    /// Does what `server/app/src/jobs/multiregion.rs` does for a job that has changed.
    fn roll_out(&mut self, words: &str) {
        let setting =
            |name: &str| words.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        let region = |at| MultiregionRegion { name: format!("r{at}"), ..MultiregionRegion::default() };
        let strategy = MultiregionStrategy {
            max_parallel: setting("at_once").map(number),
            on_failure: setting("on_failure").map(str::to_owned),
        };
        let regions: Vec<_> = (0..self.worlds.len()).map(region).collect();
        let block = Multiregion { regions: regions.into(), strategy: Some(strategy) };
        let last = self.worlds.iter().filter_map(|world| Some(world.state.job(&key())?.version)).max();
        let rollout_id = RolloutId(self.worlds[0].seed().0);
        let reached = setting("in").map_or(usize::MAX, |count| number(count).unsigned_abs() as usize);
        self.latest = (rollout_id, reached >= self.worlds.len());
        for (at, world) in self.worlds.iter_mut().enumerate().take(reached) {
            let (region, is_setting) = (format!("r{at}"), |word: &&str| {
                ["in=", "at_once=", "on_failure="].iter().any(|setting| word.starts_with(setting))
            });
            let own = words.split_whitespace().filter(|word| !is_setting(word)).filter_map(|word| match word
                .split_once(':')
            {
                Some((name, word)) => (name == region).then_some(word),
                None => Some(word),
            });
            let (plain, version) = (job("a", own), last.map_or(0, |last| last + 1));
            world.say(&format!("{region} gets version {version}"));
            world.register_copy(Job {
                region,
                multiregion: Some(block.clone().into()),
                rollout_id,
                version,
                ..plain
            });
        }
    }

    /// Does what `server/app/src/leader/turns.rs` does, and lets one second pass.
    fn tick(&mut self) -> Result<(), Breach> {
        let mut asked = BTreeMap::new();
        for at in 0..self.worlds.len() {
            let state = self.worlds[at].state.clone();
            let active = state
                .deployments()
                .filter(|deployment| deployment.status.active() && !deployment.rollout_id.is_nil());
            for (deployment, job) in active.filter_map(|deployment| Some((deployment, state.job(&key())?))) {
                let answers = self.answers.get(&(at, deployment.id));
                if let Some(step) =
                    controllers::turns::step(job, deployment, |name| answers?.get(name).copied())
                {
                    let (tenure, id, eval_id) =
                        (state.tenure(), deployment.id, self.worlds[at].seed().eval_id(0));
                    let operation = Operation::TakeTurn { tenure, id, step, eval_id };
                    self.worlds[at].propose(Command::Operate { operation });
                    self.check()?;
                }
                let reached = self
                    .worlds
                    .iter()
                    .enumerate()
                    .filter(|(other, _)| self.cut.is_disjoint(&[at, *other].into()));
                let standing = |(other, world): (usize, &World)| {
                    (format!("r{other}"), world.state.standing(&key(), deployment.rollout_id))
                };
                asked.insert((at, deployment.id), reached.map(standing).collect());
            }
            self.worlds[at].say(&format!("r{at}"));
            self.worlds[at].tick();
            self.check()?;
        }
        self.answers = asked;
        Ok(())
    }

    /// Heals the links, and waits until no deployment runs by itself and none has changed for a while.
    fn settle(&mut self) -> Result<(), Breach> {
        self.cut.clear();
        let statuses = |all: &Federation| -> Vec<_> {
            all.worlds
                .iter()
                .flat_map(|world| world.state.deployments())
                .map(|deployment| (deployment.id, deployment.status))
                .collect()
        };
        let mut quiet_s = 0;
        for _ in 0..SETTLE_MAX_S {
            let before = statuses(self);
            for world in &mut self.worlds {
                world
                    .checker
                    .waiting_for_promotion(&world.state)
                    .iter()
                    .for_each(|id| world.step(&format!("promote {id}")));
            }
            self.tick()?;
            let is_busy = |world: &World| {
                !world.late.is_empty() || world.checker.deploying(&world.state).next().is_some()
            };
            quiet_s =
                if before == statuses(self) && !self.worlds.iter().any(is_busy) { quiet_s + 1 } else { 0 };
            if quiet_s > QUIET_S {
                return self.check_at_rest();
            }
        }
        // Each region's own ending says which deployment never ends.
        Ok(())
    }
}
