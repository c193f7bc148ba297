//! Sends the agent's metrics to statsd, statsite and DogStatsD at every `telemetry.collection_interval`.
//!
//! Nothing is queued: what a sink does not take in time is lost, and the agent goes on.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use config::Telemetry;
use runtime::Metrics;
use runtime::metrics::{Dialect, Measurement, StatsdLines};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpStream, UdpSocket, UnixDatagram};

/// Bytes of a datagram that fit into one Ethernet frame.
const DATAGRAM_BYTES: usize = 1432;
const INTERVAL_MIN: Duration = Duration::from_millis(100);
/// The time that one sink gets for one reading, with the lookup of its name.
const TIMEOUT: Duration = Duration::from_secs(5);

struct Sink {
    key: &'static str,
    address: String,
    dialect: Dialect,
    /// Only for statsite, and only while it works.
    stream: Option<TcpStream>,
    /// The last reading did not arrive. Only a change is logged.
    failing: bool,
}

/// Runs until it is dropped. Returns at once if the block names no sink.
pub(super) async fn push(telemetry: Telemetry) {
    let sinks = [
        ("statsd_address", telemetry.statsd_address, Dialect::Statsd),
        ("statsite_address", telemetry.statsite_address, Dialect::Statsd),
        ("datadog_address", telemetry.datadog_address, Dialect::DogStatsd { tags: telemetry.datadog_tags }),
    ];
    let sinks = sinks.into_iter().filter(|(_, address, _)| !address.is_empty());
    let mut sinks: Vec<Sink> = sinks
        .map(|(key, address, dialect)| Sink {
            key,
            address: with_host(address),
            dialect,
            stream: None,
            failing: false,
        })
        .collect();
    let mut lines = StatsdLines::default();
    while !sinks.is_empty() {
        tokio::time::sleep(telemetry.collection_interval.max(INTERVAL_MIN)).await;
        let measurements = lines.next(Metrics::global());
        futures::future::join_all(sinks.iter_mut().map(|sink| sink.deliver(&measurements))).await;
    }
}

impl Sink {
    async fn deliver(&mut self, measurements: &[Measurement]) {
        let sent = tokio::time::timeout(TIMEOUT, self.send(measurements)).await;
        let error = sent.unwrap_or_else(|late| Err(late.into())).err();
        match (&error, self.failing) {
            (Some(error), false) => {
                tracing::warn!(key = self.key, address = self.address, %error, "cannot send metrics; trying on");
            }
            (None, true) => tracing::info!(key = self.key, address = self.address, "metrics are sent again"),
            _ => {}
        }
        self.failing = error.is_some();
    }

    /// The name is looked up each time, because a collector that runs as a task moves.
    async fn send(&mut self, measurements: &[Measurement]) -> io::Result<()> {
        let packets = packets(measurements.iter().map(|one| one.line(&self.dialect)));
        if self.key == "statsite_address" {
            let mut stream = match self.stream.take() {
                Some(stream) => stream,
                None => TcpStream::connect(&self.address).await?,
            };
            for packet in packets {
                stream.write_all(packet.as_bytes()).await?;
            }
            self.stream = Some(stream);
        } else if let Some(path) = self.address.strip_prefix("unix://") {
            let socket = UnixDatagram::unbound()?;
            socket.connect(path)?;
            for packet in packets {
                socket.send(packet.as_bytes()).await?;
            }
        } else {
            // Collectors listen on IPv4 by default, also where `localhost` stands for `::1` first.
            let target = tokio::net::lookup_host(&self.address).await?.min_by_key(SocketAddr::is_ipv6);
            let target = target.ok_or_else(|| io::Error::other("the name has no address"))?;
            let socket = match target {
                SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).await?,
                SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).await?,
            };
            socket.connect(target).await?;
            for packet in packets {
                socket.send(packet.as_bytes()).await?;
            }
        }
        Ok(())
    }
}

/// An address such as `:8125` means this machine, as in Nomad.
fn with_host(address: String) -> String {
    match address.strip_prefix(':') {
        Some(port) if !port.contains(':') => format!("{}:{port}", Ipv4Addr::LOCALHOST),
        _ => address,
    }
}

/// Joins whole lines. A line that is longer than a datagram should be gets one of its own.
fn packets(lines: impl Iterator<Item = String>) -> Vec<String> {
    let mut packets: Vec<String> = Vec::new();
    for line in lines {
        match packets.last_mut() {
            Some(last) if last.len() + line.len() <= DATAGRAM_BYTES => last.push_str(&line),
            _ => packets.push(line),
        }
    }
    packets
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_alone_means_loopback() {
        let found = [":8125", "[::1]:8125", "unix:///s"].map(|address| with_host(address.to_owned()));
        assert_eq!(found, ["127.0.0.1:8125", "[::1]:8125", "unix:///s"]);
    }
}
