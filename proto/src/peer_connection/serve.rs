//! The answering side of a connection.

use std::io;

use bytes::Bytes;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, SinkExt, StreamExt};
use tokio::net::TcpStream;
use tonic::Status;

use super::wire::Lines;
use crate::v1::{Question, Reply};

/// Questions of one connection that are being answered; the next one waits.
const ANSWERING: usize = 1_024;

/// Has every question of a connection answered until it ends or this is dropped.
///
/// All in the caller's task: handing a question over to another costs more than most answers. Whoever works long for one
/// does it in a task of its own.
pub async fn serve<F>(stream: TcpStream, answer: impl Fn(Question) -> F)
where
    F: Future<Output = Result<Bytes, Status>> + Send + 'static,
{
    if let Err(error) = exchange(Lines::over(stream), answer).await {
        tracing::debug!(%error, "a conversation with a server broke");
    }
}

async fn exchange<F>(lines: Lines<Question, Reply>, answer: impl Fn(Question) -> F) -> io::Result<()>
where
    F: Future<Output = Result<Bytes, Status>> + Send + 'static,
{
    let Lines { mut input, mut output } = lines;
    let mut answers = FuturesUnordered::new();
    loop {
        tokio::select! {
            question = input.next(), if answers.len() < ANSWERING => {
                let Some(question) = question else { return Ok(()) };
                let question = question?;
                let number = question.number;
                answers.push(answer(question).map(move |answered| reply(number, answered)));
            }
            Some(reply) = answers.next() => {
                output.feed(reply).await?;
                // What is ready by now goes out with it.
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
