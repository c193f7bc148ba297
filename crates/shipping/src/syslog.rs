//! Syslog over TCP has no acknowledgement. But a receiver that has read to the end of a connection closes it at once,
//! while a load balancer without a receiver closes when it gives up. So the agent keeps each connection for a few
//! seconds and then ends its own half. Only a close in response to that is a receipt.

mod message;

use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep_until, timeout};
use transport::Io;

use crate::batch::Part;
use crate::sender::{ATTEMPT_LIMIT, Reply, SendError, Target};

/// HAProxy gives up on a refused connection after 3 s, and idle timeouts begin at 5 s. Since timeouts are whole seconds,
/// none ends between this and the latest response.
const USUAL: Timing = Timing { hold: Duration::from_millis(4_200), response: Duration::from_millis(600) };
/// No load balancer buffers this much for a receiver that it has not reached.
const BEYOND_BUFFERS: usize = 512 << 10;
/// Without this limit, the agent's own kernel would buffer more than that.
const UNSENT_BYTES_MAX: u32 = 64 << 10;
/// A receiver may be as slow as it likes, if it takes this much within the limit of an attempt.
const PROGRESS_BYTES: usize = 64 << 10;
/// A slow receiver may have megabytes left in its buffer when the agent ends the connection.
const CLOSE_LIMIT: Duration = Duration::from_secs(300);
/// Ends that wait sooner if the other machine has died.
const KEEPALIVE: Duration = Duration::from_secs(5);

#[derive(Clone, Copy)]
struct Timing {
    /// The age at which the agent ends its half of a connection.
    hold: Duration,
    /// The time within which a close is the response to that.
    response: Duration,
}

pub(crate) struct Syslog {
    target: Arc<Target>,
    /// Each failure drops it.
    open: Option<Connection>,
    /// For the next connection, if the last one was closed late.
    slow: Option<Timing>,
}

struct Connection {
    io: Box<dyn Io>,
    opened: Instant,
    timing: Timing,
    written: usize,
}

impl Syslog {
    pub(crate) fn new(target: Arc<Target>) -> Syslog {
        Syslog { target, open: None, slow: None }
    }

    pub(crate) async fn send(&mut self, request: &[Part]) -> Result<Reply, SendError> {
        let mut connection = match self.open.take() {
            Some(connection) => connection,
            None => timeout(ATTEMPT_LIMIT, self.connect()).await??,
        };
        let messages = message::encode(request, &self.target.settings);
        for chunk in messages.chunks(PROGRESS_BYTES) {
            timeout(ATTEMPT_LIMIT, connection.io.write_all(chunk)).await??;
        }
        timeout(ATTEMPT_LIMIT, connection.io.flush()).await??;
        connection.written += messages.len();
        self.open = Some(connection);
        Ok(Reply::Written)
    }

    pub(crate) async fn until_receipt_is_due(&mut self) -> Result<(), SendError> {
        let Some(connection) = &mut self.open else { return std::future::pending().await };
        connection.stays_open_until(connection.due()).await.inspect_err(|_| self.open = None)
    }

    pub(crate) async fn get_receipt(&mut self) -> Result<bool, SendError> {
        let Some(mut connection) = self.open.take_if(|open| open.due() <= Instant::now()) else {
            return Ok(false);
        };
        // The pause lets the runtime learn of a close that the kernel has seen.
        connection.stays_open_until(Instant::now() + Duration::from_millis(1)).await?;
        let asked = Instant::now();
        timeout(ATTEMPT_LIMIT, connection.io.shutdown()).await??;
        timeout(CLOSE_LIMIT, connection.closed()).await??;
        let took = asked.elapsed();
        if took <= USUAL.response || connection.written >= BEYOND_BUFFERS {
            return Ok(true);
        }
        if took <= connection.timing.response {
            self.slow = Some(connection.timing);
            return Ok(true);
        }
        // Either the receiver is slow, or a load balancer has given up. That would also give up on the next
        // connection, before the agent ends it.
        let longer = Duration::from_secs(took.as_secs() + 3);
        self.slow = Some(Timing { hold: connection.timing.hold + longer, response: 2 * took });
        Err(SendError::ClosedLate)
    }

    async fn connect(&mut self) -> Result<Connection, SendError> {
        let tcp = self.target.route.dial().await?;
        let socket = socket2::SockRef::from(&tcp);
        socket
            .set_tcp_keepalive(&socket2::TcpKeepalive::new().with_time(KEEPALIVE).with_interval(KEEPALIVE))?;
        socket.set_tcp_notsent_lowat(UNSENT_BYTES_MAX).unwrap_or_else(|error| {
            tracing::debug!(%error, "cannot limit the unsent bytes of a log sink's connection");
        });
        let io = self.target.route.secure(tcp, b"").await?;
        Ok(Connection { io, opened: Instant::now(), timing: self.slow.take().unwrap_or(USUAL), written: 0 })
    }
}

impl Connection {
    fn due(&self) -> Instant {
        self.opened + self.timing.hold
    }

    async fn stays_open_until(&mut self, end: Instant) -> Result<(), SendError> {
        tokio::select! {
            biased;
            closed = self.closed() => closed.and(Err(SendError::ClosedEarly)),
            () = sleep_until(end) => Ok(()),
        }
    }

    /// Waits until the other end closes the connection without a reset.
    async fn closed(&mut self) -> Result<(), SendError> {
        match self.io.read(&mut [0]).await {
            Ok(1..) => Err(SendError::NotSyslog),
            // Many receivers close without the last message of TLS.
            Err(error) if error.kind() != ErrorKind::UnexpectedEof => Err(error.into()),
            _ => Ok(()),
        }
    }
}
