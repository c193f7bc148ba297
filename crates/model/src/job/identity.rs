//! Workload identities, and the `vault`, `consul` and `secret` blocks that rely on them.

use super::{ChangeMode, ExtraClaims, SecretProvider};
use crate::wire::{Dict, Free, List, Ns, wire};

wire! {
    /// A token, signed by the servers, that says which job and task its holder is.
    WorkloadIdentity {
        /// The audiences of the token. The default identity always has the same one.
        "Audience" audience: List<String>,
        /// What the node does with the task when it renews the token: `noop` or empty, `restart` or `signal`.
        "ChangeMode" change_mode: ChangeMode,
        /// The signal for the mode `signal`.
        "ChangeSignal" change_signal: String,
        /// If true, the task gets the token in `NOMAD_TOKEN`, or in `NOMAD_TOKEN_<name>` for a named identity.
        "Env" env: bool,
        /// The names of optional claims of the job's namespace that the token gets.
        "ExtraClaims" extra_claims: ExtraClaims,
        /// If true, the task gets the token in `secrets/nomad_token`, or in `secrets/nomad_<name>.jwt` for a named
        /// identity.
        "File" file: bool,
        /// Another path for that file, in the task's directory.
        "Filepath" filepath: String,
        /// The name of the identity. The one called `default` is for Drover's own API.
        "Name" name: String,
        /// The service whose identity this is. The servers set it.
        "ServiceName" service_name: String,
        /// How long a token is valid. With 0 it does not expire. The default identity cannot have one.
        "TTL" ttl: Ns,
    }
    /// How a task signs in to Vault and gets its token.
    Vault {
        /// If true, the node does not renew the token.
        "AllowTokenExpiration" allow_token_expiration: Option<bool>,
        /// What the node does with the task when it gets a new token: `restart`, `signal` or `noop`.
        "ChangeMode" change_mode: Option<ChangeMode>,
        /// The signal for the mode `signal`.
        "ChangeSignal" change_signal: Option<String>,
        /// The Vault cluster. Only `default` is supported.
        "Cluster" cluster: String,
        /// If true, the task does not get the token in `secrets/vault_token`.
        "DisableFile" disable_file: Option<bool>,
        /// If true, the task gets the token in `VAULT_TOKEN`.
        "Env" env: Option<bool>,
        /// Not supported. A job that sets it is refused.
        "Namespace" namespace: Option<String>,
        /// Obsolete and discarded. Use `Role`.
        "Policies" policies: List<String>,
        /// The role with which the task signs in. Without one, the default role applies.
        "Role" role: String,
    }
    /// Which Consul a group or a task uses.
    Consul {
        /// The Consul cluster. Only `default` is supported.
        "Cluster" cluster: String,
        /// Has no effect.
        "Namespace" namespace: String,
        /// Not supported. A job that sets it is refused.
        "Partition" partition: String,
    }
    /// A secret that the node fetches before each start of a task. The task refers to its values as
    /// `${secret.NAME.KEY}`.
    Secret {
        /// Options of the provider: `namespace` for `nomad`, and `engine` for `vault`.
        "Config" config: Free,
        /// Environment variables for a provider's plugin.
        "Env" env: Dict,
        /// The name by which the task refers to the secret.
        "Name" name: String,
        /// The path of the variable, or of the secret in Vault or at a plugin.
        "Path" path: String,
        /// `nomad` reads a variable, and `vault` a key-value secret. Any other name is a plugin on the node.
        "Provider" provider: SecretProvider,
    }
}

/// Name of the identity that every task has.
pub const DEFAULT_IDENTITY: &str = "default";
/// Name of the identity with which a task signs in to Vault.
pub const VAULT_IDENTITY: &str = "vault_default";
/// Audience of the default identity.
pub const DEFAULT_AUDIENCE: &str = "nomadproject.io";

impl WorkloadIdentity {
    /// The identity that every task has.
    pub fn default_task() -> Self {
        WorkloadIdentity {
            name: DEFAULT_IDENTITY.to_owned(),
            audience: vec![DEFAULT_AUDIENCE.to_owned()].into(),
            ..WorkloadIdentity::default()
        }
    }
}
