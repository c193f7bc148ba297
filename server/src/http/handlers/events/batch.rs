//! The line for one command. It may hold thousands of events, so a stream sends it in pieces.

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::sync::Arc;

use bytes::Bytes;
use state::{Cause, Event};

use super::line::{self, Line};
use super::{Subscription, kind};
use crate::encoded_events::EventKey;
use crate::http::HttpApp;
use crate::http::pipeline::budget::{self, UNWRITTEN};
use app::requests::answer_memory::Account;
use app::requests::events::{CommandEvents, further_groups};

/// An event with more groups than this is not encoded on the threads that answer requests.
const QUICK_GROUPS: usize = 8;
/// A user's text cannot contain this, because quotes are escaped there.
const NO_PAYLOAD: &[u8] = br#""Payload":null"#;

/// What a stream has yet to send of a line, which has the form of [`api::events::Batch`].
pub(super) struct Batch {
    command: Arc<CommandEvents>,
    /// The places of the events, with the next one last.
    places: Vec<usize>,
    /// What stands before the next event.
    before: &'static [u8],
    pub(super) is_sent: bool,
}

impl Batch {
    /// `None` if no event of the command matches.
    pub(super) fn of(command: Arc<CommandEvents>, subscription: &Subscription) -> Option<Batch> {
        // A command may write a job twice, such as its stop and its status. Only the last value was ever visible.
        let mut jobs = BTreeSet::new();
        let newest_first = command.events.iter().enumerate().rev();
        let shown = newest_first
            .filter(|(_, event)| Line::of(event).is_some_and(|line| subscription.matches(&line)))
            .filter(|(_, event)| match event {
                Event::Job { key, .. } | Event::JobRemoved { key, .. } => jobs.insert(key),
                _ => true,
            });
        let places: Vec<usize> = shown.map(|(place, _)| place).collect();
        (!places.is_empty()).then_some(Batch { command, places, before: br#"{"Events":["#, is_sent: false })
    }

    /// Small events are copied into one piece. A large one is a piece of its own, which all streams share.
    pub(super) async fn next_piece(
        &mut self,
        app: &Arc<HttpApp>,
        subscription: &Subscription,
    ) -> io::Result<Bytes> {
        let mut piece = Vec::new();
        while let Some(&place) = self.places.last() {
            let event = &self.command.events[place];
            let shows_lock = matches!(event, Event::Variable { .. }) && subscription.rights.is_management();
            let key = EventKey { command: self.command.number, place, shows_lock };
            let quick = (further_groups(event) <= QUICK_GROUPS).then(|| encoded(app, &self.command, key));
            let small = quick.filter(|text| text.len() <= UNWRITTEN);
            piece.reserve(small.as_ref().map_or(0, Bytes::len) + 64);
            piece.extend_from_slice(std::mem::take(&mut self.before));
            if piece.len() >= UNWRITTEN || (small.is_none() && !piece.is_empty()) {
                tokio::task::yield_now().await;
                return Ok(piece.into());
            }
            self.places.pop();
            self.before = b",";
            let Some(text) = small else {
                let (holder, command) = (app.clone(), self.command.clone());
                let account = Account::new(&app.answer_memory, subscription.team.clone());
                let make = move || Ok(account.hold(encoded(&holder, &command, key))?.into_bytes());
                return Box::pin(budget::piece(app, &subscription.team, Arc::new(make))).await;
            };
            piece.extend_from_slice(&text);
        }
        writeln!(piece, r#"],"Index":{}}}"#, self.command.index)?;
        self.is_sent = true;
        Ok(piece.into())
    }
}

fn encoded(app: &HttpApp, command: &CommandEvents, at: EventKey) -> Bytes {
    let (event, index) = (&command.events[at.place], command.index);
    app.encoded_events.get(at, || {
        let cause = if let Some(Event::Cause(cause)) = command.events.last() { *cause } else { Cause::Other };
        let shown =
            Line::of(event).map(|Line { topic, key, namespace, filter_keys, .. }| api::events::Event {
                filter_keys,
                index,
                key,
                namespace: namespace.to_owned(),
                payload: serde_json::Value::Null,
                topic: topic.to_owned(),
                kind: kind::of(event, topic, cause, index),
            });
        let text = api::json::to_vec(&shown, false).expect("texts and numbers can be encoded");
        match line::payload(app, event, at.shows_lock).zip(memchr::memmem::find(&text, NO_PAYLOAD)) {
            Some((payload, start)) => {
                [&text[..start], &payload, &text[start + NO_PAYLOAD.len()..]].concat().into()
            }
            None => text.into(),
        }
    })
}
