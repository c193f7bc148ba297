//! A mock of a webhook, which refuses what its service's documentation says it refuses.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use serde_json::Value;
use tests::eventually::eventually;

/// The seconds for which a response with the status 429 asks. A call repeats itself only after shorter pauses.
pub(super) const RETRY_AFTER: u64 = 35;

#[derive(Clone, Copy)]
pub(super) enum Service {
    Slack,
    /// At its URL for Slack's format.
    Discord,
    Alertmanager,
    Heartbeat,
}

#[derive(Debug, Clone)]
pub(super) struct Request {
    pub(super) at: Instant,
    pub(super) status: u16,
    /// A chat's text, or else the body.
    pub(super) text: String,
}

/// The status with which a text is refused beyond the service's own rules.
type Refusal = fn(&str) -> Option<u16>;

pub(super) struct Receiver {
    /// It contains `HIDDEN`.
    pub(super) url: String,
    shared: Arc<Mutex<(Refusal, Vec<Request>)>>,
}

impl Receiver {
    pub(super) fn of(service: Service) -> Receiver {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/hooks/HIDDEN", listener.local_addr().unwrap());
        let none: Refusal = |_| None;
        let shared = Arc::new(Mutex::new((none, Vec::new())));
        let receiver = Receiver { url, shared: Arc::clone(&shared) };
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let mut request = BufReader::new(&stream);
                let head = request.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
                let length =
                    head.filter_map(|line| line.strip_prefix("content-length: ")?.parse::<u64>().ok()).sum();
                let (text, is_valid) =
                    service.read(std::io::read_to_string(request.take(length)).unwrap_or_default());
                let (refusal, requests) = &mut *shared.lock().unwrap();
                let status = refusal(&text).unwrap_or(if is_valid { 200 } else { 400 });
                requests.push(Request { at: Instant::now(), status, text });
                let pause =
                    if status == 429 { format!("retry-after: {RETRY_AFTER}\r\n") } else { String::new() };
                // The server may have ended.
                let _ = write!(
                    stream,
                    "HTTP/1.1 {status} X\r\n{pause}content-length: 0\r\nconnection: close\r\n\r\n"
                );
            }
        });
        receiver
    }

    /// The lines of a `server` block that posts here without a delay.
    pub(super) fn block(&self, key: &str) -> String {
        format!("notifications {{\n{key} = {:?}\ndelay = \"0s\"\n}}", self.url)
    }

    pub(super) fn refuse(&self, refusal: Refusal) {
        self.shared.lock().unwrap().0 = refusal;
    }

    pub(super) fn requests(&self) -> Vec<Request> {
        self.shared.lock().unwrap().1.clone()
    }

    /// The texts that it has accepted.
    pub(super) fn taken(&self) -> Vec<String> {
        self.requests()
            .into_iter()
            .filter(|request| request.status == 200)
            .map(|request| request.text)
            .collect()
    }

    pub(super) async fn message_with(&self, part: &str) -> String {
        eventually(part, async || {
            let found = self.taken().into_iter().find(|text| text.contains(part));
            found.ok_or_else(|| format!("{:#?}", self.requests()))
        })
        .await
    }
}

impl Service {
    /// The text, and whether the service takes it.
    fn read(self, body: String) -> (String, bool) {
        let json: Value = serde_json::from_str(&body).unwrap_or_default();
        let text = json["text"].as_str().unwrap_or_default().to_owned();
        let fits = |most| (1..=most).contains(&text.encode_utf16().count());
        let is_alert = |alert: &Value| alert["labels"].as_object().is_some_and(|labels| !labels.is_empty());
        match self {
            // Slack splits a longer text, which would break its code block.
            Service::Slack => (text.clone(), fits(4_000)),
            Service::Discord => (text.clone(), fits(2_000)),
            Service::Alertmanager => {
                (body, json.as_array().is_some_and(|alerts| alerts.iter().all(is_alert)))
            }
            Service::Heartbeat => (body, true),
        }
    }
}
