//! The one request and the one response of an enrollment: JSON after its length in four bytes.

use std::io;

use model::NodeId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::Grant;

pub const REQUEST_BYTES_MAX: usize = 8 << 10;
pub const RESPONSE_BYTES_MAX: usize = 256 << 10;

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Request {
    /// `None` for a renewal.
    pub join: Option<Join>,
    /// The addresses and DNS names for a server's certificate. Those of a node are ignored.
    pub names: Vec<String>,
    /// Why the machine could not use its last grant; empty if it could.
    pub failure: String,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Join {
    /// `None` if only a member may succeed.
    pub secret: Option<String>,
    pub name: String,
    /// The machine's clock, in seconds since 1970.
    pub now: i64,
}

pub type Response = Result<Granted, Refusal>;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Granted {
    pub grant: Grant,
    pub was_member: bool,
    /// Other members with the name of a machine that joins.
    pub namesakes: Vec<NodeId>,
    /// Only for a server that joins.
    pub backup_key: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Refusal {
    NoMember,
    /// Both are seconds since 1970.
    Clock {
        machine: i64,
        server: i64,
    },
    /// Another attempt would fail too.
    Denied(String),
    /// A later attempt may succeed.
    Unavailable(String),
}

impl From<Refusal> for crate::Error {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::NoMember => Self::NoMember,
            Refusal::Clock { machine, server } => Self::Clock { own: machine, server },
            Refusal::Denied(why) => Self::Refused(why),
            Refusal::Unavailable(why) => Self::Unavailable(why),
        }
    }
}

/// # Errors
/// The connection fails.
pub async fn send(stream: &mut (impl AsyncWrite + Unpin), message: &impl Serialize) -> io::Result<()> {
    let body = serde_json::to_vec(message)?;
    let length = u32::try_from(body.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes()[..], &body].concat()).await?;
    stream.flush().await
}

/// # Errors
/// The connection fails, or the message is malformed or longer than `bytes_max`. The error quotes nothing of it.
pub async fn receive<T: DeserializeOwned>(
    stream: &mut (impl AsyncRead + Unpin),
    bytes_max: usize,
) -> io::Result<T> {
    let length = stream.read_u32().await? as usize;
    if length > bytes_max {
        return Err(io::Error::other(format!("the message is longer than {bytes_max} bytes")));
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await?;
    serde_json::from_slice(&body).map_err(|_| io::Error::other("the message is malformed"))
}
