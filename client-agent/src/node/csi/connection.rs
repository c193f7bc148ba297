//! Makes one gRPC call to a plugin, with a deadline, and describes its failure without secrets.
//!
//! Each call has a connection of its own, so no state outlives a restart of the plugin.

use std::io;
use std::time::Duration;

use gotext::Redaction;
use hyper_util::rt::TokioIo;
use model::csi::{REDACTED, Secrets, Trouble};
use model::job::MountOptions;
use tokio::time::{Instant, timeout};
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Response, Status};
use workdir::{CsiDirs, TaskDirs};

/// The name under which a plugin listens.
pub(crate) const SOCKET: &str = "csi.sock";
/// How much of a plugin's message is read, in bytes. A [`Trouble`] keeps less.
const MESSAGE_MAX: usize = 16 << 10;
/// The status codes, by number.
const CODES: &str = "OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS \
    PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE \
    DATA_LOSS UNAUTHENTICATED";

/// The directory in which a plugin listens.
#[derive(Debug, Clone)]
pub(crate) enum Socket {
    /// The socket directory of this name.
    Own(CsiDirs, String),
    /// The directory of the plugin's task.
    InTask(Box<TaskDirs>),
}

/// One attempt at a call.
pub(super) struct Attempt<'a> {
    socket: &'a Socket,
    step: &'static str,
    deadline: Duration,
    /// Plugins repeat their arguments in errors.
    hidden: Vec<String>,
}

impl Socket {
    pub(super) fn attempt(&self, step: &'static str, deadline: Duration) -> Attempt<'_> {
        Attempt { socket: self, step, deadline, hidden: Vec::new() }
    }

    async fn connect(&self) -> io::Result<Channel> {
        let dir = match self {
            Socket::Own(dirs, name) => dirs.open_socket_dir(name)?,
            Socket::InTask(dirs) => dirs.open_own()?,
        };
        let mut stream = Some(tokio::net::UnixStream::from_std(dir.connect_at_once(SOCKET)?)?);
        let once = tower::service_fn(move |_| {
            let stream = stream.take().map(TokioIo::new);
            std::future::ready(stream.ok_or_else(|| io::Error::other("the plugin closed the connection")))
        });
        // The address only gives the requests their authority.
        Endpoint::from_static("http://localhost").connect_with_connector(once).await.map_err(io::Error::other)
    }
}

impl Attempt<'_> {
    pub(super) fn hiding(mut self, secrets: &Secrets, options: &MountOptions) -> Self {
        let flags = options.mount_flags.iter().flat_map(|flags| flags.split(','));
        let values = flags.clone().filter_map(|flag| Some(flag.split_once('=')?.1));
        let all = secrets.0.values().map(String::as_str).chain(flags).chain(values);
        self.hidden.extend(all.map(str::to_owned));
        self
    }

    /// `call` sends the request over the channel.
    pub(super) async fn send<Asked, Answered, Calling>(
        &self,
        message: Asked,
        call: impl FnOnce(Channel, Request<Asked>) -> Calling,
    ) -> Result<Answered, Trouble>
    where
        Calling: Future<Output = Result<Response<Answered>, Status>>,
    {
        let (began, mut request) = (Instant::now(), Request::new(message));
        request.set_timeout(self.deadline);
        let calling = async {
            let unreachable = |error| Status::unavailable(format!("cannot connect to the plugin: {error}"));
            call(self.socket.connect().await.map_err(unreachable)?, request).await
        };
        match timeout(self.deadline, calling).await {
            Ok(Ok(response)) => Ok(response.into_inner()),
            // A status that the plugin has sent has no source.
            Ok(Err(status)) if began.elapsed() < self.deadline => {
                Err(match std::error::Error::source(&status) {
                    Some(_) => self.trouble(&Status::unavailable("the connection to the plugin broke")),
                    None => self.trouble(&status),
                })
            }
            Ok(Err(_)) | Err(_) => {
                let why = format!("no answer within {}s", self.deadline.as_secs());
                Err(self.trouble(&Status::deadline_exceeded(why)))
            }
        }
    }

    /// Trouble with the request itself, which no repeat can mend.
    pub(super) fn refusal(&self, why: &str) -> Trouble {
        Trouble { permanent: true, ..Trouble::new(self.step, self.redacted(why)) }
    }

    fn trouble(&self, status: &Status) -> Trouble {
        use Code::{
            AlreadyExists, InvalidArgument, OutOfRange, PermissionDenied, Unauthenticated, Unimplemented,
        };
        let code = status.code();
        let name = CODES.split_whitespace().nth(code as usize).unwrap_or("UNKNOWN");
        Trouble {
            permanent: matches!(
                code,
                InvalidArgument
                    | AlreadyExists
                    | OutOfRange
                    | PermissionDenied
                    | Unauthenticated
                    | Unimplemented
            ),
            not_found: code == Code::NotFound,
            too_early: code == Code::FailedPrecondition,
            ..Trouble::new(self.step, format!("{name}: {}", self.redacted(status.message())))
        }
    }

    fn redacted(&self, text: &str) -> String {
        let mut redaction = Redaction::sparing_words();
        self.hidden.iter().for_each(|secret| redaction.add(secret));
        redaction.shown(text, REDACTED, MESSAGE_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_has_its_code_and_neither_secrets_nor_flags() {
        let socket = Socket::InTask(Box::default());
        let secrets = Secrets([("key".to_owned(), "hush".to_owned())].into());
        let mount_flags = vec!["ro,password=p1".to_owned()].into();
        let options = MountOptions { mount_flags, ..MountOptions::default() };
        let attempt = socket.attempt("Step", Duration::ZERO).hiding(&secrets, &options);
        let trouble =
            attempt.trouble(&Status::unauthenticated("error: -o ro,password=p1 with ahushb: p1 is wrong"));
        let hidden =
            "Step: UNAUTHENTICATED: error: -o [REDACTED],[REDACTED] with a[REDACTED]b: [REDACTED] is wrong";
        assert_eq!((trouble.to_string().as_str(), trouble.permanent), (hidden, true));
        let trouble = attempt.trouble(&Status::not_found("gone"));
        assert!(trouble.not_found && !trouble.permanent && trouble.error == "NOT_FOUND: gone");
    }
}
