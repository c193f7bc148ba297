//! An HTTP server that stands in for a cloud. It has both metadata services, and a test adds the rest.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::json;

use super::SECRET;

pub(super) type Answer = (u16, String);

#[derive(Clone)]
pub(crate) struct Asked {
    pub(super) method: String,
    pub(super) target: String,
    /// The request line and the headers.
    pub(crate) head: String,
    pub(super) body: Vec<u8>,
}

pub(super) struct StandIn {
    pub(super) address: SocketAddr,
    pub(super) asked: Arc<Mutex<Vec<Asked>>>,
}

impl StandIn {
    pub(super) fn start(answer: impl FnMut(&Asked) -> Answer + Send + 'static) -> StandIn {
        StandIn::at("127.0.0.1", answer)
    }

    pub(super) fn at(ip: &str, mut answer: impl FnMut(&Asked) -> Answer + Send + 'static) -> StandIn {
        let listener = TcpListener::bind((ip, 0)).unwrap();
        let stand_in = StandIn { address: listener.local_addr().unwrap(), asked: Arc::default() };
        let all = stand_in.asked.clone();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let Some(asked) = read(&stream) else { continue };
                let (status, body) = metadata(&asked).map_or_else(|| answer(&asked), |text| (200, text));
                all.lock().push(asked);
                let head =
                    format!("HTTP/1.1 {status} S\r\nContent-Length: {}\r\nConnection: close", body.len());
                // An agent that a test ends leaves early.
                let _ = write!(stream, "{head}\r\n\r\n{body}");
            }
        });
        stand_in
    }
}

impl Asked {
    /// True if the keys of the machine's role have signed it for the machine's region.
    pub(super) fn is_signed_by_the_role(&self, service: &str) -> bool {
        let scope = format!("/north-1/{service}/aws4_request");
        let token = format!("x-amz-security-token: {SECRET}");
        ["Credential=ROLE/", &scope, &token].iter().all(|part| self.head.contains(part))
    }
}

fn metadata(asked: &Asked) -> Option<String> {
    let of_aws = asked.head.contains("x-aws-ec2-metadata-token: session");
    let of_google = asked.head.contains("metadata-flavor: Google");
    Some(match asked.target.as_str() {
        "/latest/api/token" if asked.method == "PUT" => "session".to_owned(),
        "/latest/dynamic/instance-identity/document" if of_aws => json!({ "region": "north-1" }).to_string(),
        "/latest/meta-data/iam/security-credentials/" if of_aws => "agent\n".to_owned(),
        "/latest/meta-data/iam/security-credentials/agent" if of_aws => {
            json!({ "AccessKeyId": "ROLE", "SecretAccessKey": SECRET, "Token": SECRET }).to_string()
        }
        "/computeMetadata/v1/project/project-id" if of_google => "shop".to_owned(),
        "/computeMetadata/v1/instance/service-accounts/default/token" if of_google => {
            json!({ "access_token": SECRET }).to_string()
        }
        _ => return None,
    })
}

pub(crate) fn read(stream: &TcpStream) -> Option<Asked> {
    let mut reader = BufReader::new(stream);
    let lines = (&mut reader).lines().map_while(Result::ok);
    let head = lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body).ok()?;
    let mut words = head.split(' ').map(str::to_owned);
    let (method, target) = (words.next()?, words.next()?);
    Some(Asked { method, target, head, body })
}
