//! Log shipping on one real agent: lines for each second of its processor, and what silent tasks cost.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

use serde_json::json;
use tests::cluster::Cluster;
use tests::job::raw_exec;

use crate::report::{Figure, short};
use crate::swarm::until;

const LINES: usize = 1_000_000;
const SILENT_TASKS: u64 = 200;
const REST: Duration = Duration::from_secs(15);
/// Each line ends with this, after 96 bytes.
const END: &[u8; 3] = b"~~~";

static RECEIVED: AtomicUsize = AtomicUsize::new(0);

#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    pub(crate) bin: PathBuf,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let (listener, file) = (TcpListener::bind("127.0.0.1:0")?, tempfile::NamedTempFile::new()?);
    let address = listener.local_addr()?;
    std::thread::spawn(move || listener.incoming().flatten().for_each(|stream| drop(receive(&stream))));
    std::fs::write(&file, [&[b'x'; 96][..], END, b"\n"].concat().repeat(LINES))?;
    let start = Instant::now();
    TcpStream::connect(address)?.write_all(&std::fs::read(&file)?)?;
    until("the plain copy", || RECEIVED.load(Relaxed) >= LINES).await?;
    let (limit, mut figures) = (LINES as f64 / start.elapsed().as_secs_f64(), Vec::new());
    let node = async |sink: Option<(&str, &str)>| {
        let mut cluster = Cluster::start(&plan.bin, &std::env::temp_dir(), 1, 0).await?;
        let block = sink.map(|(protocol, scheme)| {
            format!("log_sink \"one\" {{\nprotocol = {protocol:?}\naddress = \"{scheme}://{address}\"\n}}\n")
        });
        cluster.add_client(&block.unwrap_or_default())?;
        cluster.await_ready_nodes(1).await.map(|()| cluster)
    };
    for sink in [("otlp-http", "http"), ("syslog", "tcp")] {
        let (cluster, mut job) = (
            node(Some(sink)).await?,
            raw_exec("flood", "batch", 1, "/bin/cat", &[&file.path().to_string_lossy()]),
        );
        let group = &mut job["Job"]["TaskGroups"][0];
        (group["EphemeralDisk"]["SizeMB"], group["Tasks"][0]["LogConfig"]["MaxFileSizeMB"]) =
            (json!(300), json!(100));
        let (before, start, _) = (seconds(&cluster)?, Instant::now(), RECEIVED.swap(0, Relaxed));
        cluster.put(0, "/v1/jobs", &job).await?;
        until("all lines", || RECEIVED.load(Relaxed) >= LINES).await?;
        let (rate, used) = (LINES as f64 / start.elapsed().as_secs_f64(), seconds(&cluster)? - before);
        let figure = Figure::rate(format!("lines of 100 bytes by {}", sink.0), rate, "/s");
        figures.push(
            figure
                .beside(format!("{} lines for each second of the agent's CPU", short(LINES as f64 / used)))
                .beside(format!("a plain copy {}/s", short(limit))),
        );
    }
    let (with, without) = (node(Some(("syslog", "tcp"))).await?, node(None).await?);
    let (with, without) = tokio::try_join!(at_rest(with), at_rest(without))?;
    figures.push(
        Figure::cost("a sink for 200 silent tasks", with - without, "% of a core")
            .beside(format!("the agent without it {} % of a core", short(without))),
    );
    Ok(figures)
}

/// The agent's share of a core, in percent.
async fn at_rest(cluster: Cluster) -> anyhow::Result<f64> {
    let mut job = raw_exec("silent", "batch", SILENT_TASKS, "/bin/sleep", &["600"]);
    job["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = json!(1);
    cluster.put(0, "/v1/jobs", &job).await?;
    cluster.until(0, "/v1/job/silent/summary", |job| job["Summary"]["g"]["Running"] == SILENT_TASKS).await;
    tokio::time::sleep(REST).await;
    let before = seconds(&cluster)?;
    tokio::time::sleep(2 * REST).await;
    Ok(100.0 * (seconds(&cluster)? - before) / (2 * REST).as_secs_f64())
}

/// The processor time of the client agent.
fn seconds(cluster: &Cluster) -> anyhow::Result<f64> {
    cluster.pid(1).and_then(crate::cpu_time::cpu_of).ok_or_else(|| anyhow::anyhow!("the agent has ended"))
}

/// Counts the lines on one connection, and answers if that is HTTP.
fn receive(mut stream: &TcpStream) -> io::Result<()> {
    let mut reader = BufReader::with_capacity(256 << 10, stream);
    let mut length = None;
    if reader.fill_buf()?.starts_with(b"POST") {
        let head = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        length = head.filter_map(|line| line.strip_prefix("content-length: ")?.parse().ok()).last();
    }
    let mut body = reader.take(length.unwrap_or(u64::MAX));
    // Lines count as they come, because a syslog connection stays open after the last one.
    let mut uncounted = Vec::new();
    while let read @ [_, ..] = body.fill_buf()? {
        let bytes = read.len();
        uncounted.extend_from_slice(read);
        body.consume(bytes);
        RECEIVED.fetch_add(memchr::memmem::find_iter(&uncounted, END).count(), Relaxed);
        uncounted.drain(..uncounted.len().saturating_sub(END.len() - 1));
    }
    length.map_or(Ok(()), |_| stream.write_all(b"HTTP/1.0 200 OK\r\n\r\n"))
}
