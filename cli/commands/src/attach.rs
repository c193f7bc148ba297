//! `-attach`: follows one run of a batch job, prints its tasks' output and ends with their status.
//! `job dispatch -wait` follows it in the same way, without the output.
//!
//! Standard output carries only what the tasks wrote there. Interrupting the command has no effect on the job.

mod log;
mod outcome;
mod position;
mod readers;
mod run;

use std::time::Duration;

use model::shell::drover;
use tokio::time::sleep;

use crate::console::{Console, Failure};
use crate::http::ApiClient;
use crate::output::monitor_line;
use readers::Readers;
use run::{Run, Sight, Stage};

/// The pause between two looks at the job doubles from the first of these to the second.
const PAUSE: (Duration, Duration) = (Duration::from_millis(50), Duration::from_millis(500));

/// The exit status of `-wait` when the job has ended and some of its work has not succeeded.
const WORK_UNDONE: u8 = 2;

/// The parameter with which the servers start no job that the token could not follow.
pub(crate) const CHECK_RIGHTS: (&str, &str) = ("attach", "true");

/// Why a job cannot be followed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("-attach and -detach exclude each other")]
    Detached,
    #[error("-attach needs a batch or sysbatch job, and this one has the type {0:?}")]
    NeverEnds(String),
    #[error("-attach cannot follow a periodic job, which only launches other jobs")]
    Periodic,
    #[error("-attach cannot follow a parameterized job; register it, then use: drover job dispatch -attach")]
    Parameterized,
    #[error("-attach cannot follow a multiregion job")]
    Multiregion,
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Failure {
        Failure::new(refusal.to_string())
    }
}

/// Follows the present version of a job until it has ended, and returns the exit status. `registered` is the index of
/// the registration that the command has made, if it has made one.
pub(crate) async fn follow(
    client: &ApiClient,
    console: Console,
    id: &str,
    registered: Option<u64>,
    verbose: bool,
) -> Result<u8, Failure> {
    let run = until_end(client, console, id, registered, Output::Printed, verbose).await?;
    outcome::of(&run, id, verbose).map(|()| 0)
}

/// Like [`follow`], without the tasks' output and with Nomad's exit statuses.
pub(crate) async fn wait(
    client: &ApiClient,
    console: Console,
    id: &str,
    verbose: bool,
) -> Result<u8, Failure> {
    let say = |text: String| console.line(monitor_line(runtime::Clock::system().now_ns(), true, &text));
    say(format!("Monitoring job {id:?}"));
    let run = until_end(client, console, id, None, Output::Unread, verbose).await?;
    let exit = if run.stage == Stage::Undone { WORK_UNDONE } else { 1 };
    outcome::of(&run, id, verbose).map_err(|failure| Failure { exit, ..failure })?;
    say(format!("Job {id:?} has done its work"));
    Ok(0)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Output {
    Printed,
    Unread,
}

/// Says what the job waits for until it has ended. Fails if it cannot be followed, or waits for a job that has failed.
async fn until_end(
    client: &ApiClient,
    console: Console,
    id: &str,
    registered: Option<u64>,
    output: Output,
    verbose: bool,
) -> Result<Run, Failure> {
    let patient = &client.patient(true);
    let failed =
        |error| Failure::because(&format!("Job {id:?} is registered, but cannot be followed"), &error);
    let mut run = Run::begin(patient, id).await.map_err(failed)?;
    if run.launches_others {
        return Err(Refusal::Periodic.into());
    }
    let mut readers = Readers::new(client, console, run.has_one_task, verbose);
    let (mut backoff, mut said) = (runtime::Backoff::new(PAUSE.0, PAUSE.1), Vec::new());
    loop {
        let sight = readers.during(Sight::of(patient, id)).await.map_err(failed)?;
        let waits = run.take(sight);
        waits.iter().filter(|wait| !said.contains(*wait)).for_each(|wait| console.error(wait));
        said = waits;
        let ended = run.has_ended();
        if ended && registered.is_some_and(|index| run.is_older_than(index)) {
            console.error(format!(
                "Job {id:?} is unchanged and has already run; -force runs it again. \
                 The output and the exit status are those of its last run."
            ));
        }
        if output == Output::Printed {
            readers.update(run.allocs());
        }
        if ended {
            readers.finish().await;
            return Ok(run);
        }
        if run.waits_in_vain() {
            readers.finish().await;
            return Err(Failure::new(format!(
                "Job {id:?} cannot go on because of a job that it depends on. It stays registered, and runs when that is fixed; to cancel it, use: {}",
                drover("job stop").namespace(&client.connection().namespace).argument(id)
            )));
        }
        readers.during(sleep(backoff.next_ceiling())).await;
    }
}
