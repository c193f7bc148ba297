//! Sends log lines to the machine's syslog, one datagram each. A syslog that is away or stuck loses lines.

use std::io::{self, Write};
use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;
use std::time::Duration;

use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

/// The names of the facilities, each at its number.
const FACILITIES: [&str; 24] = [
    "KERN", "USER", "MAIL", "DAEMON", "AUTH", "SYSLOG", "LPR", "NEWS", "UUCP", "CRON", "AUTHPRIV", "FTP",
    "NTP", "AUDIT", "ALERT", "CLOCK", "LOCAL0", "LOCAL1", "LOCAL2", "LOCAL3", "LOCAL4", "LOCAL5", "LOCAL6",
    "LOCAL7",
];
/// How long a line waits for room. The kernel may queue only ten datagrams, which a burst exceeds.
const SEND_LIMIT: Duration = Duration::from_millis(20);
/// A longer line is cut, as rsyslog would cut it.
const LINE_BYTES_MAX: usize = 8_000;

/// Where lines go, and as what.
#[derive(Debug, Clone)]
pub struct SyslogTarget {
    /// A Unix socket for datagrams.
    pub socket: PathBuf,
    /// A number from [`parse_facility`].
    pub facility: usize,
}

/// The number of a facility such as `LOCAL0`, in any case.
pub fn parse_facility(name: &str) -> Option<usize> {
    FACILITIES.iter().position(|facility| facility.eq_ignore_ascii_case(name))
}

pub(super) struct Syslog {
    /// Not connected, so that lines also reach a syslog that starts later or again.
    socket: UnixDatagram,
    target: SyslogTarget,
}

impl Syslog {
    /// Adds a warning if nothing listens at the target.
    pub(super) fn open(target: &SyslogTarget, warnings: &mut Vec<String>) -> io::Result<Self> {
        if let Err(error) = UnixDatagram::unbound()?.connect(&target.socket) {
            warnings
                .push(format!("syslog gets no lines until {} takes them: {error}", target.socket.display()));
        }
        let socket = UnixDatagram::unbound()?;
        socket.set_write_timeout(Some(SEND_LIMIT))?;
        Ok(Syslog { socket, target: target.clone() })
    }
}

impl<'a> MakeWriter<'a> for Syslog {
    type Writer = Line<'a>;

    fn make_writer(&'a self) -> Line<'a> {
        Line(self, Level::INFO)
    }

    fn make_writer_for(&'a self, metadata: &Metadata<'_>) -> Line<'a> {
        Line(self, *metadata.level())
    }
}

/// Takes one whole line of a level.
pub(super) struct Line<'a>(&'a Syslog, Level);

impl Write for Line<'_> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let Syslog { socket, target } = self.0;
        // These are Nomad's severities, on which the filters of operators depend.
        let severity = match self.1 {
            Level::ERROR => 3,
            Level::WARN => 4,
            Level::INFO => 5,
            Level::DEBUG => 6,
            _ => 7,
        };
        let head = format!("<{}>drover[{}]: ", target.facility * 8 + severity, std::process::id());
        let text = line[..line.len().min(LINE_BYTES_MAX)].trim_ascii_end();
        let sent = socket.send_to(&[head.as_bytes(), text].concat(), &target.socket);
        // After a failure no line waits until one gets through, so a stuck syslog does not slow the agent.
        socket.set_nonblocking(sent.is_err())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
