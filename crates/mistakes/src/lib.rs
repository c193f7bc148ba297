//! Finds what is wrong with a valid job before a node does: what every node would refuse, and known traps.
//!
//! A refusal comes from the code that the node runs, which is here, in `driver_options` or in `template`. A value with
//! `${…}` depends on the node, and is left alone. See `docs/reference/job-warnings.md`.

mod constraints;
mod container;
mod driver;
mod ports;
pub mod references;
pub mod secrets;
pub mod templates;
pub mod unused_keys;
mod volumes;

use model::job::LifecycleHook;
use model::job::mistake::{Effect, MISTAKES_MAX, Mistake, Owner};
use model::{Job, Task, TaskGroup};

use ports::GroupPorts;

/// The most reads of variables that are checked.
const READS_MAX: usize = 200;
const UPLOAD: &str =
    "to give the task a text file from your machine, write a template block with data = file(\"NAME\")";

#[derive(Default)]
pub struct Review<'j> {
    pub mistakes: Vec<Mistake>,
    /// Only the servers can judge these.
    pub reads: Vec<VariableRead<'j>>,
}

/// A variable that a task names by a constant.
pub struct VariableRead<'j> {
    pub owner: Owner<'j>,
    pub steps: [String; 2],
    pub namespace: String,
    pub path: String,
    /// True if the task waits until the variable exists.
    pub is_needed: bool,
    /// The keys whose values the task uses.
    pub keys: Vec<String>,
}

/// The work grows with the size of the job's templates.
pub fn review(job: &Job) -> Review<'_> {
    let mut review = Review::default();
    for group in &job.task_groups {
        let mut ports = GroupPorts::of(group);
        for (position, task) in group.tasks.iter().enumerate() {
            let mut own = TaskReview { job, group, task, ports: &mut ports, review: &mut review };
            own.driver();
            own.templates();
            let secret_keys = own.references();
            own.secrets(&secret_keys);
            own.unused_keys(position == 0);
            // A node may know a time zone that this machine lacks.
            if let Some(why) = schedule_refusal(task, "UTC") {
                own.warn(&["schedule"], || why);
            }
        }
        ports.finish(&mut review);
        volumes::sources(group, &mut review);
        volumes::unmounted(group, &mut review);
    }
    constraints::bare_attributes(job, &mut review);
    review
}

/// The error for a task whose schedule cannot be used on a machine in this time zone.
pub fn schedule_refusal(task: &Task, zone: &str) -> Option<String> {
    match &task.schedule.as_ref()?.cron {
        None => Some("the schedule block needs a cron block".to_owned()),
        Some(cron) => cron.windows(zone).err().map(|error| format!("invalid schedule: {error}")),
    }
}

/// `; did you mean "x"?`, or nothing.
pub fn suggestion<'a>(typed: &str, names: impl IntoIterator<Item = &'a str>) -> String {
    const NAME_BYTES_MAX: usize = 256;
    let meant = (typed.len() <= NAME_BYTES_MAX).then(|| gotext::spelling::closest(typed, names)).flatten();
    meant.map(|name| format!("; did you mean {name:?}?")).unwrap_or_default()
}

impl Review<'_> {
    /// `problem` is only called while there is room, so it may search for a suggestion.
    pub fn add(
        &mut self,
        owner: Owner<'_>,
        is_fatal: bool,
        steps: &[&str],
        problem: impl FnOnce() -> String,
    ) {
        if self.has_room(is_fatal) {
            self.mistakes.push(owner.mistake(is_fatal, steps, &problem()));
        }
    }

    fn add_effect(
        &mut self,
        effect: Effect,
        owner: Owner<'_>,
        steps: &[&str],
        problem: impl FnOnce() -> String,
    ) {
        // No number of harmless warnings may hide one that asks for consent.
        let is_first = self.mistakes.iter().all(|mistake| Effect::named(&mistake.name) != Some(effect));
        if is_first || self.has_room(false) {
            self.mistakes.push(effect.naming(owner.mistake(false, steps, &problem())));
        }
    }

    fn has_room(&self, is_fatal: bool) -> bool {
        self.mistakes.iter().filter(|mistake| mistake.is_fatal == is_fatal).count() < MISTAKES_MAX
    }
}

struct TaskReview<'j, 'r> {
    job: &'j Job,
    group: &'j TaskGroup,
    task: &'j Task,
    ports: &'r mut GroupPorts<'j>,
    review: &'r mut Review<'j>,
}

impl<'j> TaskReview<'j, '_> {
    fn owner(&self) -> Owner<'j> {
        Owner { group: &self.group.name, task: Some(&self.task.name) }
    }

    /// A version works without a task that only runs at the end, and without a group that has no allocations.
    fn is_needed(&self) -> bool {
        self.group.count > 0
            && self.task.lifecycle.as_ref().is_none_or(|lifecycle| lifecycle.hook != LifecycleHook::Poststop)
    }

    fn fatal(&mut self, steps: &[&str], problem: impl FnOnce() -> String) {
        self.review.add(self.owner(), self.is_needed(), steps, problem);
    }

    fn warn(&mut self, steps: &[&str], problem: impl FnOnce() -> String) {
        self.review.add(self.owner(), false, steps, problem);
    }

    fn reads(&mut self, name: &str, is_needed: bool, keys: &[&str], steps: impl FnOnce() -> [String; 2]) {
        let Some((path, namespace, _)) = template::split_variable_name(name) else { return };
        if !name.contains("${") && !path.is_empty() && self.review.reads.len() < READS_MAX {
            let namespace = if namespace.is_empty() { &self.job.namespace } else { namespace }.to_owned();
            let keys = keys.iter().map(|key| (*key).to_owned()).collect();
            self.review.reads.push(VariableRead {
                owner: self.owner(),
                steps: steps(),
                namespace,
                path: path.to_owned(),
                is_needed,
                keys,
            });
        }
    }
}

/// What a job file has for a word that people bring from Compose or Kubernetes.
pub fn foreign_word(word: &str) -> Option<&'static str> {
    Some(match word {
        "replicas" | "scale" | "instances" => "write count = 2 in the group",
        "environment" | "env" => "write env { NAME = \"value\" } in the task, beside config",
        "env_file" => "give the task a template block with env = true",
        "healthcheck" | "livenessProbe" | "readinessProbe" => "write a check block in a service block",
        "restart" | "restart_policy" => {
            "write restart { attempts = 2 } in the group; a service is restarted by default"
        }
        "mem_limit" | "memory" | "cpus" | "cpu" | "limits" | "resources" => {
            "write resources { memory = 512 } in the task, beside config; memory is in MB, and cpu in MHz"
        }
        "name" | "container" | "containers" | "container_name" => {
            "each container is a task block, and is named after it"
        }
        "depends_on" => {
            "write depends_on \"db\" { condition = \"healthy\" } in the group to wait for the job db, or \
             give a task that must come first lifecycle { hook = \"prestart\" }"
        }
        "networks" | "links" => {
            "the tasks of a group with network { mode = \"bridge\" } share localhost, and other jobs find \
             them through a service block"
        }
        "test" => "a check has type = \"http\" and a path, or type = \"script\" with command and args",
        "retries" | "start_period" => {
            "write limit and grace in a check_restart block, or attempts in a restart block"
        }
        "stop_grace_period" | "stop_signal" => "write kill_timeout and kill_signal in the task",
        "secrets" | "configs" => {
            "give the task a template block, or a secret block for a variable from \"drover var put\""
        }
        "deploy" => "write count in the group, and resources in the task",
        "services" => "write a group block for each, with a task block in it",
        "version" => "remove it; a job file has no version",
        "tmpfs" => "write a mount block in config, with type = \"tmpfs\" and a target",
        "pull_policy" => "write force_pull = true in config",
        "stdin_open" => "write interactive = true in config",
        "working_dir" | "workdir" => "write work_dir in config",
        "dynamic" => {
            "config has no dynamic blocks; write a list, as in mount = [for path in var.paths : { target = \
             path }]"
        }
        "build" => "Drover builds no images; push one to a registry, and name it in image",
        "expose" | "port" | "ports" | "published" => {
            "write network { port \"http\" { to = 80 } } in the group, and for a container ports = \
             [\"http\"] in the task's config"
        }
        _ => return None,
    })
}
