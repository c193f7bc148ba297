//! Why a call fails, and the byte by which one of Drover's proxies tells another.

/// The ALPN name under which the receiver sends that byte first.
pub(crate) const PROTOCOL: &[u8] = b"drover/1";
pub(crate) const ACCEPTED: u8 = 0;

/// The numbers are on the wire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("denied by an intention")]
    Denied = 1,
    #[error("nothing is listening on the service's port")]
    NotListening = 2,
    #[error("the instance is stopping")]
    Stopping = 3,
    #[error(
        "the proxy has all the connections that its memory allows for this caller; raise sidecar_task.resources.memory"
    )]
    Full = 4,
    #[error("no healthy instance")]
    NoInstance,
    #[error("the instance cannot be reached")]
    Unreachable,
    #[error("the root of its certificate is no longer trusted")]
    Distrusted,
}

impl Refusal {
    /// A newer proxy may have further reasons.
    pub(crate) fn from_byte(byte: u8) -> Refusal {
        let sent = [Refusal::Denied, Refusal::NotListening, Refusal::Stopping, Refusal::Full];
        sent.into_iter().find(|known| *known as u8 == byte).unwrap_or(Refusal::Unreachable)
    }

    /// The reason in words. The detail may be empty.
    pub(crate) fn with(self, detail: &str) -> String {
        if detail.is_empty() { self.to_string() } else { format!("{self} ({detail})") }
    }

    /// The value of the label `cause`.
    pub(crate) fn label(self) -> &'static str {
        match self {
            Refusal::Denied => "denied",
            Refusal::NotListening => "not_listening",
            Refusal::Stopping => "stopping",
            Refusal::Full => "full",
            Refusal::NoInstance => "no_instance",
            Refusal::Unreachable => "unreachable",
            Refusal::Distrusted => "distrusted",
        }
    }
}
