//! Sends log lines to the machine's syslog, as datagrams or else on a stream. A syslog that is away or stuck loses lines.

use std::io::{self, Write};
use std::os::unix::net::{UnixDatagram, UnixStream};
use std::path::PathBuf;
use std::time::Duration;

use socket2::{Domain, SockAddr, Socket, Type};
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
    /// A Unix socket.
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
    /// For a syslog that takes no datagrams.
    stream: parking_lot::Mutex<Option<UnixStream>>,
}

impl Syslog {
    /// Adds a warning if nothing listens at the target.
    pub(super) fn open(target: &SyslogTarget, warnings: &mut Vec<String>) -> io::Result<Self> {
        if let Err(error) = UnixDatagram::unbound()?.connect(&target.socket)
            && !wants_stream(&error)
        {
            warnings
                .push(format!("syslog gets no lines until {} takes them: {error}", target.socket.display()));
        }
        let socket = UnixDatagram::unbound()?;
        socket.set_write_timeout(Some(SEND_LIMIT))?;
        Ok(Syslog { socket, target: target.clone(), stream: Default::default() })
    }

    /// Never waits. After a part of a line, the connection is given up, so that the next line does not continue it.
    fn send_on_stream(&self, mut line: Vec<u8>) -> io::Result<()> {
        line.iter_mut().filter(|byte| matches!(byte, b'\n' | 0)).for_each(|byte| *byte = b' ');
        line.push(b'\n');
        let mut kept = self.stream.lock();
        if kept.as_mut().is_none_or(|stream| stream.write_all(&line).is_err()) {
            *kept = None;
            let fresh = Socket::new(Domain::UNIX, Type::STREAM, None)?;
            fresh.set_nonblocking(true)?;
            fresh.connect(&SockAddr::unix(&self.target.socket)?)?;
            kept.insert(fresh.into()).write_all(&line)?;
        }
        Ok(())
    }
}

fn wants_stream(error: &io::Error) -> bool {
    error.raw_os_error() == Some(nix::errno::Errno::EPROTOTYPE as i32)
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
        let Syslog { socket, target, .. } = self.0;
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
        let message = [head.as_bytes(), text].concat();
        let sent = match socket.send_to(&message, &target.socket) {
            Err(error) if wants_stream(&error) => self.0.send_on_stream(message),
            other => other.map(drop),
        };
        // After a failure no line waits until one gets through, so a stuck syslog does not slow the agent.
        socket.set_nonblocking(sent.is_err())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_socket_gets_one_line_for_each_message() {
        let dir = tempfile::tempdir().unwrap();
        let (target, mut warnings) =
            (SyslogTarget { socket: dir.path().join("log"), facility: 1 }, Vec::new());
        let listener = std::os::unix::net::UnixListener::bind(&target.socket).unwrap();
        Syslog::open(&target, &mut warnings).unwrap().make_writer().write_all(b"one\ntwo\n").unwrap();
        let got = io::read_to_string(listener.accept().unwrap().0).unwrap();
        assert!(
            warnings.is_empty() && got.starts_with("<13>drover[") && got.ends_with(": one two\n"),
            "{got}"
        );
    }
}
