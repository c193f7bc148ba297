//! Fields of a job that hold one of a few words. JSON and the codec both have the word itself.
//!
//! Decoding accepts any word. Validation reports a wrong one together with the job's other faults, and a stored job
//! may have one where validation does not look, such as in a `reschedule` block without attempts.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::openapi_schema::{Described, SchemaRegistry};

macro_rules! keywords {
    ($($(#[$doc:meta])* $name:ident { $($(#[$about:meta])* $variant:ident = $word:literal,)+ })+) => {$(
        $(#[$doc])*
        #[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name {
            /// The empty text.
            #[default]
            Unset,
            $($(#[$about])* $variant,)+
            /// Any other text. Only `From` makes this variant, so that it never holds a known word.
            Unknown(String),
        }

        impl $name {
            /// The word in job files and in the API.
            pub fn as_str(&self) -> &str {
                match self {
                    Self::Unset => "",
                    $(Self::$variant => $word,)+
                    Self::Unknown(word) => word,
                }
            }
        }

        impl From<&str> for $name {
            fn from(word: &str) -> Self {
                match word {
                    "" => Self::Unset,
                    $($word => Self::$variant,)+
                    other => Self::Unknown(other.to_owned()),
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                String::deserialize(deserializer).map(|word| word.as_str().into())
            }
        }

        impl Described for $name {
            fn schema(registry: &mut SchemaRegistry) -> serde_json::Value {
                String::schema(registry)
            }
        }
    )+};
}

keywords! {
    /// How the delay before a replacement grows with each further failure.
    DelayFunction {
        Constant = "constant",
        /// Twice the last delay.
        Exponential = "exponential",
        /// The sum of the last two delays.
        Fibonacci = "fibonacci",
    }
    /// What a node does with a task when its template, identity or Vault token changes.
    ChangeMode {
        Noop = "noop",
        Restart = "restart",
        Signal = "signal",
        /// Only for templates.
        Script = "script",
        /// Only for templates: a restart, when the servers give the allocation its turn.
        Rolling = "rolling",
    }
    /// What a job waits for in another.
    DependencyCondition {
        Healthy = "healthy",
        Complete = "complete",
    }
    /// Where a service is registered.
    ServiceProvider {
        /// In Drover's catalog, and in Consul if one is configured.
        Consul = "consul",
        /// In Drover's catalog.
        Nomad = "nomad",
    }
    /// Where the values of a `secret` block come from.
    SecretProvider {
        /// A variable.
        Nomad = "nomad",
        /// A key-value secret.
        Vault = "vault",
    }
}
