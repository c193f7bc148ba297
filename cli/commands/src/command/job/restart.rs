//! `job restart`: restart or reschedule the allocations of a job.

mod batching;
mod checks;
mod replace;

use crate::args::General;
use crate::command::shared::alloc_target::{fetch_alloc, tasks};
use crate::command::shared::now_ns;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::output::{self, monitor_line};
use api::allocations::{AllocStub, Allocation};
use api::client::AllocRestartRequest;
use batching::{Batching, Pause};
use model::{ClientStatus, DesiredStatus, JobType, TaskRunState};
use serde_json::Value;
use sorting::SliceOrder;
use std::collections::BTreeMap;
use std::io::BufRead;
use std::time::Duration;

/// Polling interval for an allocation's status.
const PAUSE: Duration = Duration::from_millis(500);

flags! {
    #[derive(Debug)]
    struct JobRestart {
        general: General,
        /// Restart all tasks, including finished ones
        all_tasks: bool,
        /// Allocations per batch, as a number or a percentage of the running allocations. Default 1
        batch_size: Option<String> = value("n|n%"),
        /// Time between batches, or 'ask' to prompt. Default 0
        batch_wait: Option<String> = value("duration|ask"),
        /// Restart only allocations of this group. May be repeated
        group: Vec<String> = value("group"),
        /// Ignore the shutdown_delay of the tasks
        no_shutdown_delay: bool,
        /// Action after an error: 'ask' or 'fail'. Default ask
        on_error: Option<String> = value("ask|fail"),
        /// Stop and reschedule the allocations instead of restarting them in place
        reschedule: bool,
        /// Restart only this task. May be repeated
        task: Vec<String> = value("task"),
        /// Continue with the next batch without prompting, even after errors
        yes: bool,
        /// Display full identifiers
        verbose: bool,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("restart", "Restart or reschedule the allocations of a job", run)
        .usage("[options] <job>")
        .example("-batch-size=25% -batch-wait=30s web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobRestart, console: Console) -> Result<u8, Failure> {
    let batching = Batching::of(args)?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    if args.reschedule && JobType::from(stub.kind.as_str()) == JobType::Sysbatch {
        return Err(Failure::new("Jobs of type \"sysbatch\" are not allowed to be rescheduled."));
    }
    let client = client.in_namespace(&stub.namespace).patient(true);
    let mut allocs = select_allocs(&client, &stub.id, args).await?;
    if allocs.is_empty() {
        console.line("No allocations to restart");
        return Ok(0);
    }
    let best_checks = checks::put_unhealthy_first(&client, &mut allocs).await;
    checks::put_idle_first(&client, console, &stub.id, &mut allocs).await;
    let mut restart =
        Restart { client: &client, best_checks, console, args, pause: batching.pause, failed: 0 };
    restart.say(true, &format!("Restarting {}", allocation_count(allocs.len())));
    let size = batching.size.of(allocs.len());
    if !restart.batches(&allocs, size).await? {
        console.line("\nJob restart canceled.");
        return Ok(1);
    }
    if restart.failed > 0 {
        restart.say(true, "Job restart finished with errors");
        return Err(Failure::new(format!(
            "\n{} of {} could not be restarted",
            restart.failed,
            allocation_count(allocs.len())
        )));
    }
    restart.say(true, "Job restart finished");
    console.line("\nJob restarted successfully!");
    Ok(0)
}

/// Fetches the running allocations that the flags select, sorted by name.
async fn select_allocs(client: &ApiClient, job: &str, args: &JobRestart) -> Result<Vec<Allocation>, Failure> {
    let path = format!("/v1/job/{}/allocations", path_segment(job));
    let (mut stubs, _) = client
        .get_typed::<Vec<AllocStub>>(&path, &[])
        .await
        .map_err(|e| Failure::because(&format!("Error retrieving allocations for job {job:?}"), &e))?;
    stubs.retain(|stub| {
        stub.client_status == ClientStatus::Running && stub.desired_status == DesiredStatus::Run
    });
    stubs.retain(|stub| args.group.is_empty() || args.group.contains(&stub.task_group));
    stubs.order_by(|a, b| (&a.task_group, &a.name, &a.id).cmp(&(&b.task_group, &b.name, &b.id)));
    let mut allocs = Vec::new();
    for stub in stubs {
        let alloc = fetch_alloc(client, &stub.id).await?;
        let has = |task: &String| tasks(&alloc).contains(&task.as_str());
        if args.task.is_empty() || args.task.iter().any(has) {
            allocs.push(alloc);
        }
    }
    Ok(allocs)
}

fn allocation_count(count: usize) -> String {
    format!("{count} {}", if count == 1 { "allocation" } else { "allocations" })
}

fn ordinal(number: usize) -> String {
    let ending = match (number % 10, number % 100) {
        (1, tens) if tens != 11 => "st",
        (2, tens) if tens != 12 => "nd",
        (3, tens) if tens != 13 => "rd",
        _ => "th",
    };
    format!("{number}{ending}")
}

struct Restart<'a> {
    client: &'a ApiClient,
    console: Console,
    args: &'a JobRestart,
    pause: Pause,
    failed: usize,
    /// By allocation, the most checks that one of its group and version passed at the start.
    best_checks: BTreeMap<String, usize>,
}

impl Restart<'_> {
    fn say(&self, heading: bool, text: &str) {
        self.console.line(monitor_line(now_ns(), heading, text));
    }

    /// Restarts all batches. Returns `false` if the restart was cancelled.
    async fn batches(&mut self, allocs: &[Allocation], size: usize) -> Result<bool, Failure> {
        let count = allocs.len().div_ceil(size);
        for (index, batch) in allocs.chunks(size).enumerate() {
            if size > 1 && count > 1 {
                let what = allocation_count(batch.len());
                self.say(true, &format!("Restarting {} batch of {what}", ordinal(index + 1)));
            }
            let last = index + 1 == count;
            let done = futures::future::join_all(batch.iter().map(|alloc| self.one(alloc, last))).await;
            let errors: Vec<Failure> = done.into_iter().filter_map(Result::err).collect();
            self.failed += errors.len();
            for error in &errors {
                self.console.error(&error.message);
            }

            if !errors.is_empty() && !self.continues_after_error(last)? {
                return Ok(false);
            }
            if !last && !self.wait_between_batches().await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn one(&self, alloc: &Allocation, is_last_batch: bool) -> Result<(), Failure> {
        let best = self.best_checks.get(&alloc.id).copied().unwrap_or(0);
        let passed = if is_last_batch {
            best
        } else {
            self.passing_checks(alloc).await.map_or(0, |own| own.max(best))
        };
        let id = self.restart_or_replace(alloc).await?;
        if passed == 0 {
            return Ok(());
        }
        self.say(
            false,
            &format!("Waiting for the checks of allocation {:?}", output::id(&id, self.args.verbose)),
        );
        checks::until_passing(self.client, &id, passed, self.args.verbose).await
    }

    /// Checks that cannot be read hold nothing up, because `-reschedule` has to work without the node.
    async fn passing_checks(&self, alloc: &Allocation) -> Option<usize> {
        let passing = checks::passing(self.client, &alloc.id).await.inspect_err(|error| {
            let id = output::id(&alloc.id, self.args.verbose);
            self.console.error(format!(
                "Cannot read the checks of allocation {id:?}, so the next batch will not wait for them: {error}"
            ));
        });
        passing.ok()
    }

    /// Returns the id of the allocation that runs afterwards.
    async fn restart_or_replace(&self, alloc: &Allocation) -> Result<String, Failure> {
        let id = output::id(&alloc.id, self.args.verbose);
        let place = format!("allocation {id:?} for group {:?}", alloc.task_group);
        if self.args.reschedule {
            self.say(false, &format!("Rescheduling {place}"));
            return replace::replace(self.client, alloc, self.args).await;
        }
        if self.args.task.is_empty() {
            let which = if self.args.all_tasks { "all tasks" } else { "running tasks" };
            self.say(false, &format!("Restarting {which} in {place}"));
            self.restart(alloc, "").await?;
        }
        let there = tasks(alloc);
        for task in self.args.task.iter().filter(|task| there.contains(&task.as_str())) {
            self.say(false, &format!("Restarting task {task:?} in {place}"));
            self.restart(alloc, task).await?;
        }
        self.until_running(alloc).await.map(|()| alloc.id.clone())
    }

    /// Restarts one task, or with an empty name those that `-all-tasks` selects.
    async fn restart(&self, alloc: &Allocation, task: &str) -> Result<(), Failure> {
        let all_tasks = self.args.all_tasks && task.is_empty();
        let body = AllocRestartRequest { all_tasks, task_name: task.to_owned() };
        let path = format!("/v1/client/allocation/{}/restart", path_segment(&alloc.id));
        let query: &[(&str, &str)] =
            if self.args.no_shutdown_delay { &[("no_shutdown_delay", "true")] } else { &[] };
        let answer = self.client.put::<_, Value>(&path, query, &body).await;
        answer.map(drop).map_err(|error| {
            let id = output::id(&alloc.id, self.args.verbose);
            Failure::because(&format!("Error restarting allocation {id:?}"), &error)
        })
    }

    async fn until_running(&self, alloc: &Allocation) -> Result<(), Failure> {
        loop {
            let now = fetch_alloc(self.client, &alloc.id).await?;
            match now.client_status.known() {
                Some(ClientStatus::Running) if tasks_restarted(alloc, &now, &self.args.task) => return Ok(()),
                Some(ClientStatus::Running | ClientStatus::Pending) => tokio::time::sleep(PAUSE).await,
                _ => {
                    let status = &now.client_status;
                    let id = output::id(&alloc.id, self.args.verbose);
                    return Err(Failure::new(format!("Allocation {id:?} is {status} after its restart")));
                }
            }
        }
    }

    /// Whether to continue after a batch with errors.
    fn continues_after_error(&self, last: bool) -> Result<bool, Failure> {
        if self.args.yes {
            return Ok(true);
        }
        if self.args.on_error.as_deref() == Some("fail") {
            return Ok(false);
        }
        if last {
            return Ok(true);
        }
        Ok(matches!(self.ask("Proceed with the next batch? [Y/n] ")?.as_str(), "" | "y" | "Y"))
    }

    /// Waits or prompts between two batches. Returns `false` if the user cancels.
    async fn wait_between_batches(&mut self) -> Result<bool, Failure> {
        if self.pause == Pause::Ask && !self.args.yes {
            let answer = self.ask("Proceed with next batch? [Y/n/<duration>] ")?;
            match answer.as_str() {
                "" | "y" | "Y" => return Ok(true),
                "n" | "N" => return Ok(false),
                text => {
                    self.pause = Pause::read(text)
                        .map_err(|why| Failure::new(format!("Invalid answer {text:?}: {why}")))?;
                    let wait = self.pause.text();
                    self.say(true, &format!("Proceeding restarts with new wait time of {wait}"));
                }
            }
        }
        if let Pause::Time(time) = self.pause
            && !time.is_zero()
        {
            self.say(true, &format!("Waiting {} before restarting the next batch", self.pause.text()));
            tokio::time::sleep(time).await;
        }
        Ok(true)
    }

    /// Prompts for a line of standard input. End of input is an error.
    fn ask(&self, question: &str) -> Result<String, Failure> {
        self.console.write(monitor_line(now_ns(), true, question).as_bytes());
        let mut answer = String::new();
        match std::io::stdin().lock().read_line(&mut answer) {
            Ok(0) => Err(Failure::new(
                "\nNo answer: use -yes, -batch-wait and -on-error to restart without questions",
            )),
            Ok(_) => Ok(answer.trim().to_owned()),
            Err(error) => Err(Failure::new(format!("Failed to read the answer: {error}"))),
        }
    }
}

/// Whether every previously running task (or each one in `chosen`) has restarted or exited. Right after a restart, the
/// servers still report the old state.
fn tasks_restarted(before: &Allocation, now: &Allocation, chosen: &[String]) -> bool {
    let chosen = |task: &String| chosen.is_empty() || chosen.contains(task);
    let states = before.task_states.iter().flatten();
    let mut restarted = states.filter(|(task, state)| state.state == TaskRunState::Running && chosen(task));
    restarted.all(|(task, before)| {
        let now = now.task_states.as_ref().and_then(|states| states.get(task));
        now.is_none_or(|now| match now.state.known() {
            Some(TaskRunState::Running) => now.started_at != before.started_at,
            state => state == Some(TaskRunState::Dead),
        })
    })
}

#[cfg(test)]
mod tests {
    use api::allocations::{Allocation, TaskState};

    /// An allocation with tasks, as `name state started`.
    fn alloc(tasks: &[&str]) -> Allocation {
        let states = tasks.iter().map(|task| {
            let mut words = task.split(' ').map(str::to_owned);
            let (name, state) = (words.next().expect("a name"), words.next().expect("a state"));
            (
                name,
                TaskState { state: state.as_str().into(), started_at: words.next(), ..TaskState::default() },
            )
        });
        Allocation { task_states: Some(states.collect()), ..Allocation::default() }
    }

    #[test]
    fn a_restart_completes_when_its_tasks_have_started_again() {
        let before = alloc(&["web running 10:00", "log running 10:00", "init dead 09:59"]);
        let over = |tasks: &[&str], chosen: &[&str]| {
            let chosen: Vec<String> = chosen.iter().map(|&task| task.to_owned()).collect();
            super::tasks_restarted(&before, &alloc(tasks), &chosen)
        };
        assert!(!over(&["web running 10:00", "log running 10:00", "init dead 09:59"], &[]));
        assert!(!over(&["web pending 10:00", "log running 10:05", "init dead 09:59"], &[]));
        assert!(over(&["web running 10:05", "log running 10:05", "init dead 09:59"], &[]));
        assert!(over(&["web running 10:05", "log dead 10:05", "init dead 09:59"], &[]));
        assert!(over(&["web running 10:05", "log running 10:00", "init dead 09:59"], &["web"]));
        assert!(!over(&["web running 10:05", "log running 10:00", "init dead 09:59"], &["log"]));
    }

    #[test]
    fn ordinals_and_plurals_are_formatted() {
        for (number, text) in
            [(1, "1st"), (2, "2nd"), (3, "3rd"), (4, "4th"), (11, "11th"), (21, "21st"), (112, "112th")]
        {
            assert_eq!(super::ordinal(number), text);
        }
        assert_eq!(super::allocation_count(1), "1 allocation");
    }
}
