//! A story that a test tells step by step, so that it can state what it expects in between.
//!
//! The checker tests every promise after each step, as in any story. A script has no shared ending.

mod seen;

use model::FeatureLevel;
use model::id::JobKey;
use state::{Command, JobOperation, State};

pub use seen::{Alloc, Seen};

use crate::world::World;

/// How long an expectation may take to come true, s.
const PATIENCE_S: usize = 60;
/// A job file's default. It is longer than the patience, so that no deadline fulfils an expectation by accident.
const PROGRESS_DEADLINE: &str = "deadline=600";

/// A cluster in a story. Each method panics when a promise is broken, and prints every change for a failing test.
pub struct Script {
    world: World,
}

impl Script {
    /// A cluster with the nodes `n1`, `n2` and so on.
    pub fn start(nodes: usize) -> Script {
        let mut script = Script { world: World::new(true, FeatureLevel::KNOWN) };
        (1..=nodes).for_each(|number| script.step(&format!("node n{number}")));
        script
    }

    /// The same with nodes that have ports, which a job with the word `checked` needs.
    pub fn with_ports(nodes: usize) -> Script {
        let mut script = Script::start(0);
        (1..=nodes).for_each(|number| script.step(&format!("node n{number} ports")));
        script
    }

    /// Takes one step, such as `drain n1 3600`, and lets the leader do all that is due. `step.rs` lists the steps.
    pub fn step(&mut self, line: &str) {
        self.world.step(line);
        self.check();
    }

    /// Takes several steps, separated by commas.
    pub fn steps(&mut self, lines: &str) {
        lines.split(", ").for_each(|line| self.step(line));
    }

    /// Submits a job, such as `web count=3 canary=1`. `job.rs` lists the words.
    pub fn run(&mut self, job: &str) {
        let (id, words) = job.split_once(' ').unwrap_or((job, ""));
        self.step(&format!("job {id} {PROGRESS_DEADLINE} {words}"));
    }

    /// Submits a job and waits until its deployment has succeeded.
    pub fn deploy(&mut self, job: &str) -> Seen {
        self.run(job);
        let id = job.split_once(' ').map_or(job, |(id, _)| id);
        let version = self.see(id).job.version;
        self.until(id, "the deployment", |job| job.deployment(version) == "successful")
    }

    /// Stops an allocation as an operator does.
    pub fn stop_alloc(&mut self, alloc: &Alloc) {
        self.act_on("stop-alloc", alloc);
    }

    /// Lets an allocation's task crash.
    pub fn crash(&mut self, alloc: &Alloc) {
        self.act_on("crash", alloc);
    }

    /// Lets an allocation run on and fail its check, until the step `heal`. Returns when the servers know that.
    pub fn hang(&mut self, alloc: &Alloc) {
        self.act_on("hang", alloc);
        self.step("wait 2");
    }

    /// Holds an allocation stopped, until the step `heal`.
    pub fn hold(&mut self, alloc: &Alloc) {
        self.act_on("hold", alloc);
    }

    /// Forces a launch of a periodic job, and returns the child's id.
    pub fn launch(&mut self, id: &str) -> String {
        let parent = self.see(id).job;
        let launch_ns = self.world.now_ns;
        let eval_id = self.world.seed().eval_id(0);
        let operation = JobOperation::LaunchPeriodic { tenure: None, job: parent.key(), launch_ns, eval_id };
        self.world.apply(Command::OperateJob { operation });
        self.world.lead();
        self.check();
        parent.periodic_child(launch_ns).id
    }

    /// Collects garbage. A stopped job that disappears is the sign that the collection has had an effect.
    pub fn collect(&mut self) {
        self.run("garbage count=0");
        self.step("stop garbage");
        self.step("wait 1");
        self.step("gc");
        assert!(self.world.state.job(&JobKey::new("default", "garbage")).is_none(), "nothing was collected");
    }

    /// A job as it is now. Panics if it does not exist.
    pub fn see(&self, id: &str) -> Seen {
        Seen::new(&self.world.state, id)
    }

    pub fn has_job(&self, id: &str) -> bool {
        self.world.state.job(&JobKey::new("default", id)).is_some()
    }

    /// Why a node needs attention now, if it does.
    pub fn node_conditions(&self, name: &str) -> Option<model::condition::Conditions> {
        let state = &self.world.state;
        scheduler::explain::node_condition(state, state.nodes().find(|node| node.name == name)?)
    }

    /// Has a job evaluated, and returns it once the scheduler has nothing more to do for it now.
    pub fn evaluated(&mut self, id: &str) -> Seen {
        self.step(&format!("eval {id}"));
        self.see(id)
    }

    /// Lets seconds pass until something `holds` for a job, and returns the job as it is then.
    pub fn until(&mut self, id: &str, what: &str, holds: impl Fn(&Seen) -> bool) -> Seen {
        let came = self.wait_for(|state| holds(&Seen::new(state, id)));
        let seen = self.see(id);
        assert!(came, "{what} did not come within {PATIENCE_S} s: {seen:?}");
        seen
    }

    /// Lets seconds pass until something `holds` for a node.
    pub fn until_node(&mut self, name: &str, what: &str, holds: impl Fn(&model::Node) -> bool) {
        let came = self.wait_for(|state| state.nodes().any(|node| node.name == name && holds(node)));
        assert!(came, "{what} of {name} did not come within {PATIENCE_S} s");
    }

    /// Looks after the nodes' reports and after the leader's work, because a state may last for less than a second.
    fn wait_for(&mut self, holds: impl Fn(&State) -> bool) -> bool {
        for _ in 0..PATIENCE_S {
            if holds(&self.world.state) {
                return true;
            }
            self.world.lead();
            self.check();
            if holds(&self.world.state) {
                return true;
            }
            self.step("wait 1");
        }
        false
    }

    fn act_on(&mut self, verb: &str, alloc: &Alloc) {
        self.world.say(&format!("{verb} {}", alloc.id.short()));
        let stored = self.world.state.alloc(alloc.id).cloned().expect("the allocation exists");
        let job = self.see(&stored.job_id).job;
        self.world.change_alloc(verb, &job, &stored);
        self.world.lead();
        self.check();
    }

    fn check(&self) {
        if let Err(breach) = self.world.checker.verdict() {
            panic!("{breach}");
        }
    }
}
