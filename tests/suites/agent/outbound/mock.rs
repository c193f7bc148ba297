//! An HTTP server that gives a list of replies, and records its requests.

use std::io::Write;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::agent::clouds::stand_in::read;

pub(super) enum Reply {
    Status(u16),
    Redirect(String),
    Busy {
        seconds: u64,
    },
    /// Keeps the connection open.
    Silence,
}

pub(super) struct Mock {
    pub(super) address: SocketAddr,
    requests: Arc<Mutex<Vec<(Instant, String)>>>,
}

impl Mock {
    /// The last reply serves all further requests.
    pub(super) fn at(ip: &str, replies: Vec<Reply>) -> Mock {
        let listener = TcpListener::bind((ip, 0)).unwrap();
        let mock = Mock { address: listener.local_addr().unwrap(), requests: Arc::default() };
        let requests = Arc::clone(&mock.requests);
        std::thread::spawn(move || {
            let mut unanswered = Vec::new();
            for mut stream in listener.incoming().flatten() {
                let Some(asked) = read(&stream) else { continue };
                let mut requests = requests.lock();
                let reply = &replies[requests.len().min(replies.len() - 1)];
                requests.push((Instant::now(), asked.head));
                let start = match reply {
                    Reply::Status(status) => format!("{status} S"),
                    Reply::Redirect(url) => format!("302 S\r\nLocation: {url}"),
                    Reply::Busy { seconds } => format!("429 S\r\nRetry-After: {seconds}"),
                    Reply::Silence => {
                        unanswered.push(stream);
                        continue;
                    }
                };
                // An agent that a test ends leaves early.
                let _ = write!(stream, "HTTP/1.1 {start}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
            }
        });
        mock
    }

    /// `login` is empty or ends with `@`.
    pub(super) fn url(&self, login: &str) -> String {
        format!("http://{login}{}", self.address)
    }

    /// The request line and the headers of each request.
    pub(super) fn heads(&self) -> Vec<String> {
        self.requests.lock().iter().map(|(_, head)| head.clone()).collect()
    }

    /// The time between the first two requests.
    pub(super) fn first_pause(&self) -> Duration {
        let requests = self.requests.lock();
        requests[1].0 - requests[0].0
    }
}
