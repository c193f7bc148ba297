//! Ids are types, so that an evaluation's id cannot be handed to a table of allocations.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::str::FromStr;
use std::sync::Arc;

use arrayvec::ArrayString;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// An id that is not a UUID.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not a UUID")]
pub struct InvalidId {
    pub text: String,
}

macro_rules! uuid_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
        pub struct $name(pub Uuid);

        /// The order of the bytes. A derived one would call `memcmp` at every step of a search.
        impl Ord for $name {
            #[inline]
            fn cmp(&self, other: &Self) -> Ordering {
                u128::from_be_bytes(*self.0.as_bytes()).cmp(&u128::from_be_bytes(*other.0.as_bytes()))
            }
        }

        impl PartialOrd for $name {
            #[inline]
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl $name {
            /// The id that means "none". The API shows it as an empty string.
            pub const NIL: $name = $name(Uuid::nil());

            pub fn is_nil(&self) -> bool {
                self.0.is_nil()
            }

            /// The id as clients see it: hyphenated, or empty when nil.
            pub fn text(&self) -> String {
                if self.is_nil() { String::new() } else { self.0.to_string() }
            }

            /// The first eight hex digits, as tables show it.
            pub fn short(&self) -> String {
                self.0.to_string()[..8].to_owned()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({})", stringify!($name), self.0)
            }
        }

        impl FromStr for $name {
            type Err = InvalidId;

            fn from_str(text: &str) -> Result<Self, InvalidId> {
                // Only the canonical 36 characters: every other spelling would give one object two names.
                match (text.len(), Uuid::parse_str(text)) {
                    (36, Ok(uuid)) => Ok($name(uuid)),
                    _ => Err(InvalidId { text: text.to_owned() }),
                }
            }
        }
    };
}

uuid_id!(
    /// Identifies an evaluation.
    EvalId
);
uuid_id!(
    /// Identifies an allocation.
    AllocId
);
uuid_id!(
    /// Identifies a client node.
    NodeId
);
uuid_id!(
    /// Identifies a deployment.
    DeploymentId
);
uuid_id!(
    /// Identifies one registration of a multiregion job. The copies in all regions have the same.
    RolloutId
);
uuid_id!(
    /// Identifies one acquisition of a variable's lock.
    LockId
);

/// Sixteen random bytes from which `apply` and the scheduler derive any number of ids. A command carries its seed, so
/// every replica derives the same ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Seed(pub Uuid);

impl Seed {
    /// The `number`th id of this seed.
    pub fn uuid(self, number: u64) -> Uuid {
        let digest =
            Sha256::new().chain_update(self.0.as_bytes()).chain_update(number.to_le_bytes()).finalize();
        let bytes: [u8; 16] = digest[..16].try_into().expect("a SHA-256 digest has more than sixteen bytes");
        uuid::Builder::from_random_bytes(bytes).into_uuid()
    }

    /// The `number`th evaluation id.
    pub fn eval_id(self, number: u64) -> EvalId {
        EvalId(self.uuid(number))
    }
}

/// The namespace that exists without being created.
pub const DEFAULT_NAMESPACE: &str = "default";

/// A job's namespace and id, ordered as in lists.
///
/// Stored as one string with a NUL separator, which neither part may contain, because job keys are the most often
/// compared and copied values in the state.
#[derive(Clone, Serialize, Deserialize)]
#[serde(from = "NamedParts", into = "NamedParts")]
pub struct JobKey(Name);

/// Short keys are stored inline, so searching a large tree follows no extra pointers and copying a tree node updates no
/// reference counts for them.
#[derive(Clone)]
enum Name {
    Short(ArrayString<40>),
    Long(Arc<str>),
}

/// The serialized form of a [`JobKey`].
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct NamedParts {
    namespace: String,
    id: String,
}

impl JobKey {
    pub fn new(namespace: &str, id: &str) -> Self {
        let mut short = ArrayString::new();
        let fits = [namespace, "\0", id].into_iter().all(|part| short.try_push_str(part).is_ok());
        JobKey(if fits { Name::Short(short) } else { Name::Long([namespace, "\0", id].concat().into()) })
    }

    pub fn namespace(&self) -> &str {
        self.parts().0
    }

    /// Id within the namespace; may hold any character but space and NUL.
    pub fn id(&self) -> &str {
        self.parts().1
    }

    /// Namespace and id, separated by NUL.
    pub fn text(&self) -> &str {
        match &self.0 {
            Name::Short(text) => text,
            Name::Long(text) => text,
        }
    }

    fn parts(&self) -> (&str, &str) {
        self.text().split_once('\0').unwrap_or_default()
    }
}

impl Default for JobKey {
    fn default() -> Self {
        JobKey::new("", "")
    }
}

impl PartialEq for JobKey {
    fn eq(&self, other: &Self) -> bool {
        self.text() == other.text()
    }
}

impl Eq for JobKey {}

impl Hash for JobKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.text().hash(state);
    }
}

impl PartialOrd for JobKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for JobKey {
    // NUL sorts before every other character, so this equals comparing namespace first, then id.
    fn cmp(&self, other: &Self) -> Ordering {
        self.text().cmp(other.text())
    }
}

impl From<NamedParts> for JobKey {
    fn from(parts: NamedParts) -> Self {
        JobKey::new(&parts.namespace, &parts.id)
    }
}

impl From<JobKey> for NamedParts {
    fn from(key: JobKey) -> Self {
        NamedParts { namespace: key.namespace().to_owned(), id: key.id().to_owned() }
    }
}

impl fmt::Debug for JobKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "JobKey({self})")
    }
}

impl fmt::Display for JobKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.id(), self.namespace())
    }
}
