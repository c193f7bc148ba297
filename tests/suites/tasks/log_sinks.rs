//! What only a whole agent shows about its log sinks.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

use parking_lot::Mutex;
use tests::eventually::eventually;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::nodes::node_bad_days::await_log;
use crate::setups::job_file::{block, of_type, service};
use crate::setups::site::Site;

/// Takes OTLP over HTTP, also as a proxy.
#[derive(Default)]
struct Sink {
    address: String,
    is_busy: AtomicBool,
    taken: Mutex<String>,
}

impl Sink {
    async fn start() -> Arc<Sink> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let sink = Arc::new(Sink {
            address: format!("http://{}", listener.local_addr().unwrap()),
            ..Sink::default()
        });
        let own = Arc::clone(&sink);
        tokio::spawn(async move {
            loop {
                let _ = own.serve(listener.accept().await.unwrap().0).await;
            }
        });
        sink
    }

    async fn serve(&self, stream: TcpStream) -> std::io::Result<()> {
        let mut stream = BufReader::new(stream);
        let mut head = String::new();
        while stream.read_line(&mut head).await? > 2 {}
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        stream.read_exact(&mut body).await?;
        if self.is_busy.load(SeqCst) {
            return stream.write_all(b"HTTP/1.0 429 Busy\r\n\r\n").await;
        }
        self.taken.lock().push_str(&String::from_utf8_lossy(&body));
        stream.write_all(b"HTTP/1.0 200 OK\r\n\r\n").await
    }

    async fn until(&self, text: &str) {
        eventually(text, async || self.taken.lock().contains(text)).await;
    }
}

fn sink_block(address: &str) -> String {
    block("log_sink \"one\"", &format!(r#"protocol = "otlp-http", address = "{address}""#))
}

#[tokio::test]
async fn an_agent_that_drains_at_its_shutdown_waits_for_a_busy_sink() {
    let sink = Sink::start().await;
    let mut site = Site::start(0).await;
    site.add_node(&(sink_block(&sink.address) + &block("drain_on_shutdown", r#"deadline = "5m""#))).await;
    site.cluster.restart_with(1, "leave_on_terminate = true").await.unwrap();
    site.run(&service("web").runs("trap 'echo farewell; exit' INT TERM; echo greeting; sleep 3600 & wait"))
        .await;
    sink.until("greeting").await;
    sink.is_busy.store(true, SeqCst);
    let pid = nix::unistd::Pid::from_raw(i32::try_from(site.cluster.pid(1).unwrap()).unwrap());
    nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGTERM).unwrap();
    site.until("web", "its end", |web| web.count("complete") == 1).await;
    await_log(&site, 1, "the node is drained").await;
    await_log(&site, 1, "waiting for the log sinks").await;
    sink.is_busy.store(false, SeqCst);
    eventually("the agent's end", || std::future::ready(site.cluster.ended(1))).await;
    assert!(sink.taken.lock().contains("farewell"));
}

#[tokio::test]
async fn lines_go_through_the_agents_proxy_and_a_dispatch_has_its_parents_name() {
    let proxy = Sink::start().await;
    let mut site = Site::start(0).await;
    let environment = [("HTTP_PROXY", proxy.address.clone()), ("NO_PROXY", "other.invalid".to_owned())];
    site.cluster.add_client_with(&sink_block("http://logs.invalid"), &environment).unwrap();
    site.run(&of_type("batch", "report").with_on_job("parameterized {}").runs("echo greeting")).await;
    site.put("/v1/job/report/dispatch", serde_json::json!({})).await;
    proxy.until("greeting").await;
    let taken = proxy.taken.lock();
    // Between a key and its value stand their tags and lengths.
    assert!(taken.contains("service.name\x12\x08\x0a\x06report"), "{taken:?}");
    assert!(taken.contains("nomad.job.id") && taken.contains("report/dispatch-"), "{taken:?}");
}
