//! Kills the agent after each step of a start, a stop and a removal in turn. Every task must run once, stop as
//! requested and leave nothing behind.

use model::{AllocId, ClientStatus};

use super::remains::Remains;
use super::{DOCKER, EXEC, RAW_EXEC, TestDriver, exits, image, isolates};
use crate::agent::{AgentProcess, Home};
use crate::eventually;
use crate::fake_server::FakeServer;

/// Records its start and exits on a signal.
const SCRIPT: &str = "trap 'exit 0' INT TERM; echo x >> $NOMAD_ALLOC_DIR/data/starts; sleep 600 & wait";
/// Fewer steps than a start, a stop or a removal takes.
const STEPS_MIN: u64 = 5;

/// A sequence of agents and allocations that share one directory.
struct Trial {
    home: Home,
    server: FakeServer,
    agent: AgentProcess,
}

impl Trial {
    async fn begin() -> Self {
        let (home, server) = (Home::new(), FakeServer::start().await);
        let agent = home.process(&server);
        server.node_id().await;
        Trial { home, server, agent }
    }

    fn starts(&self, id: AllocId) -> usize {
        let path = self.home.allocs().join(id.to_string()).join("alloc/data/starts");
        std::fs::read_to_string(path).unwrap_or_default().lines().count()
    }

    fn runs(&self, id: AllocId) -> bool {
        self.server.status(id) == Some(ClientStatus::Running)
    }

    fn has_ended(&self, id: AllocId) -> bool {
        let told = self.server.status(id) == Some(ClientStatus::Complete);
        told && Remains::of(&self.home, &[id]).still_there().is_empty()
    }

    /// Checks the agent's log for the removal.
    fn is_removed(&self, id: AllocId) -> bool {
        let log = std::fs::read_to_string(self.home.0.path().join("agent.log")).unwrap();
        let id = id.to_string();
        log.lines().any(|line| line.contains("allocation removed") && line.contains(&id))
    }

    /// Waits until the agent finishes or dies, restarting it if it died. True if it finished within its step budget.
    async fn is_done(&mut self, id: AllocId, done: fn(&Self, AllocId) -> bool) -> bool {
        eventually("the agent is dead or done", || (self.agent.dead() || done(self, id)).then_some(())).await;
        let lives = self.agent.let_take(0).is_some();
        if !lives {
            self.agent = self.home.process(&self.server);
        }
        lives
    }
}

pub(super) async fn survive_every_step(kit: TestDriver) {
    let mut trial = Trial::begin().await;
    // Whether an agent has lived through a whole start, a whole stop, a whole removal.
    let (mut started, mut stopped, mut removed) = (false, false, false);
    let mut steps = 0;
    while !(started && stopped && removed) {
        steps += 1;
        let steps_if = |whole: bool| if whole { 0 } else { steps };
        trial.agent.let_take(steps_if(started)).unwrap();
        let id = kit.place(&trial.server, &format!("step{steps}"), kit.task(SCRIPT)).await;
        started |= trial.is_done(id, Trial::runs).await;
        trial.server.until(id, ClientStatus::Running).await;
        eventually("it has noted its start", || (trial.starts(id) > 0).then_some(())).await;

        trial.agent.let_take(steps_if(stopped)).unwrap();
        trial.server.stop(id);
        stopped |= trial.is_done(id, Trial::has_ended).await;
        trial.server.until(id, ClientStatus::Complete).await;
        let told = (trial.starts(id), exits(&trial.server, id));
        assert_eq!(told, (1, vec![0]), "{} after {steps} steps", kit.driver);
        Remains::of(&trial.home, &[id]).until_idle().await;

        trial.agent.let_take(steps_if(removed)).unwrap();
        trial.server.remove(id);
        removed |= trial.is_done(id, Trial::is_removed).await;
        Remains::of(&trial.home, &[id]).until_none().await;
    }
    println!("{}: killed after each of up to {steps} steps", kit.driver);
    assert!(steps > STEPS_MIN);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn raw_exec_survives_kills_at_every_step() {
    survive_every_step(RAW_EXEC).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exec_survives_kills_at_every_step() {
    if isolates() {
        survive_every_step(EXEC).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn docker_survives_kills_at_every_step() {
    if image::made() {
        survive_every_step(DOCKER).await;
    }
}
