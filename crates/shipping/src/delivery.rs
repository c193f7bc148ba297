//! The loop of one sink: it reads a batch, sends it, and acts on the reply. What the sink has not taken is read again.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use model::AllocId;
use runtime::Backoff;
use runtime::blocking::in_place;
use sorting::Inserted;
use tokio::time::{Instant, sleep};

use crate::batch::{Part, split_off_half};
use crate::gather::gather;
use crate::refusals::Refusals;
use crate::sender::{Reply, SendError, Sender, backoff};
use crate::sink::Sink;

/// An agent that starts adds its allocations one by one, and a later one may have older lines of the same job.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// The longest pause that a sink can ask for.
const PAUSE_MAX: Duration = Duration::from_secs(300);

struct Delivery<'a> {
    sink: &'a Sink,
    sender: Sender,
    refusals: Refusals,
    backoff: Backoff,
    /// Since when the sink as a whole has failed, and the last error.
    failing: Option<(Instant, String)>,
    last_turn: String,
}

pub(crate) async fn run(sink: &Sink) {
    let mut delivery = Delivery {
        sink,
        sender: Sender::new(&sink.target),
        refusals: Refusals::default(),
        backoff: backoff(),
        failing: None,
        last_turn: String::new(),
    };
    sleep(FIRST_PAUSE).await;
    loop {
        let outcome = delivery.step().await;
        let began = sink.health.end_attempt();
        let pause = outcome.err().map(|error| delivery.fail(&error, began));
        let failing = delivery.failing.as_ref().map(|(since, error)| (*since, error.as_str()));
        sink.health.set_failure(failing.into_iter().chain(delivery.refusals.longest()).min());
        in_place(|| sink.store());
        match pause {
            Some(pause) => sleep(pause).await,
            None => tokio::task::yield_now().await,
        }
    }
}

impl Delivery<'_> {
    async fn step(&mut self) -> Result<(), SendError> {
        let gone = self.sink.progress.lock().sweep();
        gone.iter().for_each(|alloc| self.refusals.forget(*alloc));
        let mut batch = in_place(|| {
            let unsent = self.sink.progress.lock().unsent();
            gather(unsent, &self.refusals, &mut self.last_turn)
        });
        if batch.is_empty() && gone.is_empty() {
            tokio::select! {
                biased;
                outcome = self.sender.until_receipt_is_due() => outcome?,
                () = self.sink.woken.notified() => {}
                () = self.refusals.pause() => {}
            }
        }
        batch.iter().for_each(|part| self.sink.progress.lock().note_read(part));
        batch.retain(|part| !part.lines.is_empty());
        self.sink.health.begin_attempt();
        self.deliver(batch).await?;
        if self.sender.get_receipt().await? {
            self.confirm();
        }
        Ok(())
    }

    async fn deliver(&mut self, batch: Vec<Part>) -> Result<(), SendError> {
        let mut requests = VecDeque::from(self.refusals.requests(batch));
        while let Some(mut request) = requests.pop_front() {
            let lines = count_lines(&request);
            self.sink.health.sent_lines.add(lines);
            match self.sender.send(&request).await? {
                Reply::Written => self.sink.progress.lock().note_sent(&request, lines),
                Reply::Taken => self.move_past(&request, lines),
                Reply::PartlyRejected { lines: rejected, why } => {
                    self.lose(&request, rejected.min(lines), &why)
                }
                // In halves, so that one task's line costs no other task's.
                Reply::Rejected { why } => match split_off_half(&mut request) {
                    Some(later) => [later, request].into_iter().for_each(|half| requests.push_front(half)),
                    None => self.lose(&request, lines, &why),
                },
                Reply::Busy { why, pause } => {
                    let allocs: BTreeSet<AllocId> =
                        request.iter().map(|part| part.stream.task.alloc).inserted();
                    allocs.iter().for_each(|alloc| self.refusals.put_off(*alloc, &why, pause.min(PAUSE_MAX)));
                    requests.retain_mut(|later| {
                        later.retain(|part| !allocs.contains(&part.stream.task.alloc));
                        !later.is_empty()
                    });
                }
            }
        }
        Ok(())
    }

    fn lose(&mut self, request: &[Part], rejected: u64, why: &str) {
        let lines = count_lines(request);
        self.sink.health.rejected_lines.add(rejected);
        // The sink does not say which lines they were. A notice that is itself rejected causes no further one.
        for part in request.iter().filter(|part| !part.stream.is_notice) {
            let bytes = part.lines.iter().map(|line| line.text.len() as u64 + 1).sum::<u64>();
            let share = (bytes * rejected).div_ceil(lines);
            self.sink.health.note_loss(&part.stream, share, &format!("the sink has rejected them: {why}"));
            // The sink's own words may quote another job's line.
            let notice = format!("the sink has rejected {rejected} of {lines} lines in one request");
            self.sink.progress.lock().add_notice(&part.stream, share, &notice);
        }
        self.move_past(request, lines - rejected);
    }

    /// The sink has responded to the request, and has taken this many of its lines.
    fn move_past(&mut self, request: &[Part], taken_lines: u64) {
        self.sink.health.confirmed_lines.add(taken_lines);
        self.refusals.note_taken(request);
        self.sink.progress.lock().note_sent(request, taken_lines);
        self.confirm();
    }

    fn confirm(&mut self) {
        self.sink.progress.lock().confirm();
        self.backoff.reset();
        self.failing = None;
    }

    /// Returns the pause before the next attempt.
    fn fail(&mut self, error: &SendError, began: Instant) -> Duration {
        self.sink.progress.lock().rewind();
        let since = self.failing.take().map_or(began, |(since, _)| since);
        self.failing = Some((since, error.to_string()));
        self.backoff.next_delay().max(error.asked_pause().min(PAUSE_MAX))
    }
}

fn count_lines(request: &[Part]) -> u64 {
    request.iter().map(|part| part.lines.len() as u64).sum()
}
