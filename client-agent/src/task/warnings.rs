//! Lets what works beside a running task tell its owner of a failure, who does not read the agent's log.

use tokio::sync::mpsc;

/// Each becomes a task event. A warning is dropped while this many wait.
const WAITING_MAX: usize = 4;

#[derive(Clone)]
pub(crate) struct Warnings {
    sender: mpsc::Sender<String>,
    told: Option<String>,
}

impl Warnings {
    pub(crate) fn channel() -> (Warnings, mpsc::Receiver<String>) {
        let (sender, receiver) = mpsc::channel(WAITING_MAX);
        (Warnings { sender, told: None }, receiver)
    }

    /// A repetition is not passed on, because each event is a write on the servers.
    pub(crate) fn tell(&mut self, warning: String) {
        if self.told.as_ref() != Some(&warning) && self.sender.try_send(warning.clone()).is_ok() {
            self.told = Some(warning);
        }
    }

    /// The next failure is news again.
    pub(crate) fn end(&mut self) {
        self.told = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_told_once_until_it_ends() {
        let (mut warnings, received) = Warnings::channel();
        for text in ["a", "a", "b"] {
            warnings.tell(text.into());
        }
        warnings.end();
        warnings.tell("b".into());
        assert_eq!(received.len(), 3);
    }
}
