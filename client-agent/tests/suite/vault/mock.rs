//! A Vault on loopback that counts its requests. Its tokens may neither renew nor look up themselves.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::task::AbortOnDropHandle;

type Counts = Arc<Mutex<BTreeMap<String, usize>>>;

pub(super) struct MockVault {
    pub(super) address: String,
    counts: Counts,
    sealed: Arc<AtomicBool>,
    _task: AbortOnDropHandle<()>,
}

impl MockVault {
    /// Its tokens last for `token_seconds`.
    pub(super) async fn start(token_seconds: u64) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (address, counts) = (format!("http://{}", listener.local_addr().unwrap()), Counts::default());
        let sealed = Arc::<AtomicBool>::default();
        let (shared, is_sealed) = (Arc::clone(&counts), Arc::clone(&sealed));
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(
                    stream,
                    Arc::clone(&shared),
                    is_sealed.load(Ordering::SeqCst),
                    token_seconds,
                ));
            }
        });
        MockVault { address, counts, sealed, _task: AbortOnDropHandle::new(task) }
    }

    pub(super) fn seal(&self, sealed: bool) {
        self.sealed.store(sealed, Ordering::SeqCst);
    }

    /// How often a path was asked for; `request` is a method and the path below `/v1/`.
    pub(super) fn count(&self, request: &str) -> usize {
        self.counts.lock().unwrap().get(request).copied().unwrap_or(0)
    }
}

async fn serve(stream: TcpStream, counts: Counts, sealed: bool, token_seconds: u64) -> Option<()> {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        stream.read_line(&mut head).await.ok().filter(|length| *length > 0)?;
    }
    let header = |name: &str| head.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
    stream.read_exact(&mut vec![0; header("content-length: ").parse().unwrap_or(0)]).await.ok()?;
    if sealed {
        return stream
            .write_all(b"HTTP/1.1 503 X\r\nconnection: close\r\ncontent-length: 0\r\n\r\n")
            .await
            .ok();
    }
    let mut request = head.split(" HTTP/").next()?.replace("/v1/", "");
    if header("x-vault-token: ") == "child" {
        request.push_str(" as child");
    }
    let number = *counts.lock().unwrap().entry(request.clone()).and_modify(|count| *count += 1).or_insert(1);
    let (status, body) =
        answer(&request, number, token_seconds).map_or((403, String::new()), |body| (200, body.to_string()));
    let response =
        format!("HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(response.as_bytes()).await.ok()
}

fn answer(request: &str, number: usize, token_seconds: u64) -> Option<Value> {
    Some(match request {
        "GET sys/seal-status" => json!({"version": "2.0.0"}),
        "PUT auth/jwt-nomad/login" => {
            json!({"auth": {"client_token": format!("token-{number}"), "lease_duration": token_seconds}})
        }
        "PUT pki/issue/web" => {
            let made = rcgen::generate_simple_self_signed(["web.test".to_owned()]).unwrap();
            let (certificate, key) = (made.cert.pem(), made.signing_key.serialize_pem());
            json!({"data": {"certificate": certificate.trim(), "private_key": key.trim(), "expiration": u32::MAX}})
        }
        "GET database/creds/app" => {
            json!({"lease_id": "l", "lease_duration": 3600, "renewable": true, "data": {"user": number}})
        }
        "PUT auth/token/create" | "PUT auth/token/renew-self as child" => {
            json!({"auth": {"client_token": "child", "lease_duration": 1, "renewable": true}})
        }
        "GET secret/data/app" => json!({"data": {"data": {"user": "alice", "port": 5432}}}),
        "GET sys/internal/ui/mounts/changing/app" => json!({"data": {"type": "kv"}}),
        "GET changing/app" => json!({"data": {"version": number}}),
        "GET plain/app" => json!({"data": {"user": "bob"}}),
        _ => return None,
    })
}
