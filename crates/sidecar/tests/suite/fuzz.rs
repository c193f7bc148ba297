//! The first bytes on a proxy's port, which any machine of the network can send.

use std::cell::Cell;
use std::task::{Context, Waker};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};

use crate::harness::{Target, fuzz};
use crate::rig::{Running, pair};

thread_local! {
    /// The proxy runs on the fuzzer's thread, whose CPU time is measured.
    static MESH: &'static (Runtime, Running, TcpListener) = start();
    /// The runtime catches a connection's panic.
    static HAS_PANICKED: Cell<bool> = const { Cell::new(false) };
}

fn start() -> &'static (Runtime, Running, TcpListener) {
    let runtime = Builder::new_current_thread().enable_all().build().unwrap();
    let (_, api, task) = runtime.block_on(pair());
    Box::leak(Box::new((runtime, api, task)))
}

#[test]
fn first_bytes() {
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        HAS_PANICKED.set(true);
        usual(panic);
    }));
    let run = |input: &[u8]| {
        let (runtime, api, task) = MESH.with(|mesh| *mesh);
        runtime.block_on(async {
            let mut stream = TcpStream::connect(api.address).await.unwrap();
            // The proxy may reset the connection at any point.
            let _ = (
                stream.write_all(input).await,
                stream.shutdown().await,
                stream.read_to_end(&mut Vec::new()).await,
            );
        });
        assert!(!HAS_PANICKED.get());
        assert!(
            task.poll_accept(&mut Context::from_waker(Waker::noop())).is_pending(),
            "it has reached the task"
        );
    };
    let words = &["\x16\x03\x01", "\x17\x03\x03", "\x15\x03\x03\0\x02", "\x08drover/1", "\0\x29"];
    fuzz(&Target { name: "mesh-first-bytes", words, more: None, run });
}
