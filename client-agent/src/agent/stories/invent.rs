//! Makes a group and the steps of a story from a seed.

use std::fmt;

use runtime::Mint;

pub(super) struct Story {
    pub(super) group: Group,
    /// Each step, with the pause after it, ms.
    pub(super) steps: Vec<(Step, i64)>,
}

#[derive(Debug)]
pub(super) struct Group {
    pub(super) is_batch: bool,
    pub(super) delay_ms: i64,
    pub(super) is_sticky: bool,
    /// The group's service has a check with `check_restart`, which runs in the task `main`.
    pub(super) has_check: bool,
    pub(super) attempts: i64,
    pub(super) restart_delay_ms: i64,
    pub(super) tasks: Vec<Task>,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Task {
    pub(super) name: &'static str,
    /// As in `lifecycle`; empty for a main task.
    pub(super) hook: &'static str,
    pub(super) is_sidecar: bool,
    pub(super) is_leader: bool,
    pub(super) delay_ms: i64,
    /// How long its image takes to arrive.
    pub(super) prepares_ms: i64,
    /// When it ends by itself with 0.
    pub(super) runs_ms: Option<i64>,
    /// How long it runs on after its kill signal.
    pub(super) lingers_ms: i64,
    /// It has a template of a variable, with `change_mode = "restart"`.
    pub(super) has_template: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// The servers stop the newest allocation, and place its successor.
    Update,
    Stop,
    Purge,
    /// Of one task, or of those that run.
    Restart(Option<&'static str>),
    RestartAll,
    Crash(&'static str),
    ChangeVariable,
    VariableGone(bool),
    CheckFails(bool),
    /// The agent is killed after this many more of its writes and calls of the driver.
    KillAgent(u64),
    /// The disk loses this many of the store's last writes.
    CutPower(usize),
    StartAgent,
    DiskFull(bool),
    ServersAway(bool),
}

impl Group {
    pub(super) fn task(&self, name: &str) -> Task {
        *self.tasks.iter().find(|task| task.name == name).unwrap()
    }
}

fn pick<T: Copy>(mint: &Mint, choices: &[T]) -> T {
    choices[mint.below(choices.len() as u64) as usize]
}

fn group(mint: &Mint) -> Group {
    let is_batch = mint.below(5) == 0;
    let roles = [
        ("pre", "prestart", false),
        ("side", "prestart", true),
        ("main", "", false),
        ("second", "", false),
        ("post", "poststart", mint.below(2) == 0),
        ("last", "poststop", false),
    ];
    let task = |(name, hook, is_sidecar): (&'static str, &'static str, bool)| Task {
        name,
        hook,
        is_sidecar,
        is_leader: name == "main" && mint.below(3) == 0,
        delay_ms: pick(mint, &[0, 0, 2_000, 5_000]),
        prepares_ms: pick(mint, &[0, 0, 300, 9_000]),
        runs_ms: match hook {
            "" => is_batch.then(|| pick(mint, &[3_000, 25_000])),
            _ => (!is_sidecar).then(|| pick(mint, &[200, 4_000])),
        },
        lingers_ms: pick(mint, &[0, 0, 1_000, 60_000]),
        has_template: mint.below(5) == 0,
    };
    Group {
        is_batch,
        delay_ms: pick(mint, &[0, 4_000]),
        is_sticky: mint.below(2) == 0,
        has_check: !is_batch && mint.below(4) == 0,
        attempts: pick(mint, &[0, 2, 9]),
        restart_delay_ms: pick(mint, &[0, 1_000, 8_000]),
        tasks: roles.into_iter().filter(|role| role.0 == "main" || mint.below(5) < 2).map(task).collect(),
    }
}

pub(super) fn story(seed: u64) -> Story {
    let mint = &Mint::seeded(seed);
    let group = group(mint);
    // Each fault is followed by the step that ends it, after a few others.
    let (mut steps, mut endings) = (vec![Step::Update], Vec::new());
    for _ in 0..1 + mint.below(9) {
        let task = pick(mint, &group.tasks).name;
        let (step, ending) = match mint.below(18) {
            0..3 => (Step::Update, None),
            3 => (Step::Stop, None),
            4 => (pick(mint, &[Step::Stop, Step::Purge]), None),
            5 => (Step::Restart(pick(mint, &[Some(task), None])), None),
            6 => (pick(mint, &[Step::RestartAll, Step::Restart(None)]), None),
            7..9 => (Step::Crash(task), None),
            9 => (Step::ChangeVariable, None),
            10 => (Step::CheckFails(true), Some(Step::CheckFails(false))),
            11..13 => (Step::KillAgent(pick(mint, &[0, 0, 1, 2, 3, 5, 8])), Some(Step::StartAgent)),
            13..15 => (Step::CutPower(pick(mint, &[0, 0, 1, 4])), Some(Step::StartAgent)),
            15..17 => (Step::DiskFull(true), Some(Step::DiskFull(false))),
            _ => (Step::ServersAway(true), Some(Step::ServersAway(false))),
        };
        steps.push(step);
        endings.extend(ending);
        while !endings.is_empty() && mint.below(2) == 0 {
            steps.push(endings.swap_remove(mint.below(endings.len() as u64) as usize));
        }
    }
    let pauses = [0, 50, 700, 2_500, 6_000, 12_000, 30_000];
    let mut steps: Vec<_> =
        steps.into_iter().chain(endings).map(|step| (step, pick(mint, &pauses))).collect();
    // An accident that lasts, of which the servers have to learn also through a restart of the agent.
    if mint.below(3) == 0 {
        let accident: fn(bool) -> Step = if group.has_check { Step::CheckFails } else { Step::VariableGone };
        steps.push((accident(true), pick(mint, &pauses)));
        steps.push((pick(mint, &[Step::StartAgent, Step::ChangeVariable]), 30_000));
        steps.push((accident(false), 0));
    }
    Story { group, steps }
}

impl fmt::Display for Story {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{}", format!("{:?}", self.group).replace("Task {", "\n  {"))
    }
}
