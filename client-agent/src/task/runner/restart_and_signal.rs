//! Handles restarts, signals, template changes and identity renewals of a running task.

use drivers::TaskHandle;
use model::TaskEvent;
use model::job::ChangeMode;
use nix::sys::signal::Signal;
use supervisor::parse_signal;

use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::event;
use crate::task::lifecycle::Standing;
use crate::task::templates::{self, Change};

impl TaskRunner {
    pub(super) async fn end_for_restart(
        &mut self,
        why: &str,
        keeps_services: bool,
    ) -> Result<(), RunnerCancelled> {
        self.row.state.push(event::restart_signaled(now_ns(), why));
        // A second request must not prolong the delay.
        if std::mem::replace(&mut self.row.restarting, true) || self.row.paused {
            return self.save().await;
        }
        self.row.keeps_services = keeps_services;
        self.leave(true).await
    }

    /// The order is repeated until the process has ended, so it must do nothing the second time.
    pub(super) async fn restart_in_turn(&mut self, generation: u64) -> Result<(), RunnerCancelled> {
        if generation != self.row.generation || self.row.standing() != Standing::Staying {
            return Ok(());
        }
        self.row.restart_asked = true;
        self.end_for_restart(templates::event::ROLLING, self.row.rolling.follows_catalogue).await
    }

    pub(super) async fn signal(
        &mut self,
        event: TaskEvent,
        signal: Option<Signal>,
        handle: &dyn TaskHandle,
    ) -> Result<(), RunnerCancelled> {
        self.row.state.push(event);
        let sent = match signal {
            Some(signal) => handle.signal(signal as i32).await.map_err(|error| error.to_string()),
            None => Err("there is no such signal".to_owned()),
        };
        if let Err(error) = sent {
            log!(warn, self, error, "cannot signal the task");
        }
        self.save().await
    }

    /// Applies a template's `change_mode`.
    pub(super) async fn change(
        &mut self,
        change: Change,
        handle: &dyn TaskHandle,
    ) -> Result<(), RunnerCancelled> {
        match change {
            Change::Restart { follows_catalogue } => {
                self.row.restart_asked = true;
                self.end_for_restart(templates::event::RESTART, follows_catalogue).await
            }
            Change::Rolling { follows_catalogue } => {
                self.row.rolling.follows_catalogue = follows_catalogue;
                self.row.owe_restart(templates::event::awaits_turn(now_ns()));
                self.save().await
            }
            Change::Signal(name) => {
                let event = event::signaling_because(now_ns(), templates::event::SIGNAL);
                self.signal(event, parse_signal(&name), handle).await
            }
            Change::Note(event) => self.note(self.redaction().event(*event)).await,
            Change::Missing(names) => {
                let event = self.redaction().event(templates::event::missing_while_running(now_ns(), &names));
                let is_news = match self.row.state.missing_data() {
                    Some(told) => told.display_message != event.display_message,
                    None => !names.is_empty(),
                };
                if is_news { self.note(event).await } else { Ok(()) }
            }
            Change::Fail(why) => {
                self.row.end_as_failed(templates::event::killing(now_ns(), &self.redaction().text(&why)));
                self.leave(true).await
            }
        }
    }

    /// Applies the `change_mode` of a renewed identity or a new Vault token.
    pub(super) async fn token_changed(
        &mut self,
        why: &str,
        mode: &ChangeMode,
        signal: &str,
        handle: &dyn TaskHandle,
    ) -> Result<(), RunnerCancelled> {
        match mode {
            ChangeMode::Restart => {
                self.row.restart_asked = true;
                self.end_for_restart(why, false).await
            }
            ChangeMode::Signal => {
                self.signal(event::signaling_because(now_ns(), why), parse_signal(signal), handle).await
            }
            _ => Ok(()),
        }
    }
}
