//! Names the sender of a request for the audit log and the limits. It grants nothing.

use serde::{Deserialize, Serialize};

use crate::Access;
use crate::requests::caller::{Caller, Denial, Identity};

/// The `auth` object of an audit line. The default stands for a caller while ACLs are off.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Requester {
    pub accessor_id: String,
    pub name: String,
    #[serde(rename = "type")]
    pub kind: RequesterKind,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    policies: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    roles: Vec<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    global: bool,
    #[serde(skip_serializing_if = "String::is_empty")]
    create_time: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RequesterKind {
    #[default]
    Unchecked,
    Management,
    Client,
    /// A task or an agent.
    Identity,
    Anonymous,
    /// The token is invalid, or no server could be asked.
    Unknown,
}

impl Requester {
    pub fn anonymous() -> Requester {
        Requester::from(Caller { identity: Identity::Anonymous, ..Caller::default() })
    }

    pub fn unknown(why: impl ToString) -> Requester {
        Requester { kind: RequesterKind::Unknown, name: why.to_string(), ..Requester::default() }
    }
}

impl Access<'_> {
    /// Waits for a leader only if this server does not know the secret, so that health checks work without one.
    pub async fn requester(self, secret: &str) -> Requester {
        if !self.app.acls_enabled() {
            return Requester::default();
        }
        let found = match self.resolve(secret) {
            Err(Denial::Unknown(_)) => self.authenticate(secret).await,
            known => known,
        };
        found.map_or_else(Requester::unknown, Requester::from)
    }
}

impl From<Caller> for Requester {
    fn from(caller: Caller) -> Requester {
        let named = Requester {
            accessor_id: caller.accessor_id().to_owned(),
            name: caller.name(),
            ..Requester::default()
        };
        match &caller.identity {
            Identity::Token(token) => Requester {
                kind: if token.management { RequesterKind::Management } else { RequesterKind::Client },
                policies: token.policies.clone(),
                roles: token.role_ids.clone(),
                global: token.global,
                create_time: api::time::rfc3339(token.written.create_time_ns),
                ..named
            },
            Identity::Anonymous => Requester { kind: RequesterKind::Anonymous, ..named },
            _ => Requester { kind: RequesterKind::Identity, ..named },
        }
    }
}
