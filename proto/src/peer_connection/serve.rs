//! The server side of a peer connection.

use std::io;

use bytes::Bytes;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, SinkExt, StreamExt};
use tokio::time::MissedTickBehavior;
use tonic::Status;
use transport::Lane;

use super::wire::{Duplex, SIGN_OF_LIFE};
use crate::v1::{Question, Reply};

/// Maximum number of requests of one connection that are handled concurrently.
const IN_FLIGHT_MAX: usize = 1_024;

/// Answers the requests of a connection until it closes or the future is dropped.
///
/// Handlers run in the caller's task, because a hand-off to another task costs more than most requests. A slow handler
/// must spawn its own task.
pub async fn serve<F>(stream: transport::Stream, answer: impl Fn(Question) -> F)
where
    F: Future<Output = Result<Bytes, Status>> + Send + 'static,
{
    if let Err(error) = exchange(Duplex::over(stream), answer).await {
        tracing::debug!(%error, "peer connection failed");
    }
}

async fn exchange<F>(duplex: Duplex<Question, Reply>, answer: impl Fn(Question) -> F) -> io::Result<()>
where
    F: Future<Output = Result<Bytes, Status>> + Send + 'static,
{
    let Duplex { mut input, mut output } = duplex;
    let mut answers = FuturesUnordered::new();
    let mut signs = tokio::time::interval(Lane::Liveness.interval());
    signs.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            // The caller hears these while a long request arrives or is handled, so it needs no limit for either.
            _ = signs.tick() => output.send(reply(SIGN_OF_LIFE, Ok(Bytes::new()))).await?,
            question = input.next(), if answers.len() < IN_FLIGHT_MAX => {
                let Some(question) = question else { return Ok(()) };
                let question = question?;
                let number = question.number;
                answers.push(answer(question).map(move |answered| reply(number, answered)));
            }
            Some(reply) = answers.next() => {
                output.feed(reply).await?;
                // Send all other ready replies with the same flush.
                while let Some(Some(reply)) = answers.next().now_or_never() {
                    output.feed(reply).await?;
                }
                output.flush().await?;
            }
        }
    }
}

fn reply(number: u64, answered: Result<Bytes, Status>) -> Reply {
    match answered {
        Ok(body) => Reply { number, body, ..Reply::default() },
        Err(status) => {
            let (code, text) = (status.code() as i32, status.message().to_owned());
            Reply { number, code, text, ..Reply::default() }
        }
    }
}
