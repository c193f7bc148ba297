//! The flags of all commands that contact an agent, and their environment variables.
//!
//! A flag overrides its variable. An empty flag counts as unset.

use crate::flags;
use transport::ClientTls;

/// Used when neither `-address` nor `NOMAD_ADDR` is set.
pub(crate) const DEFAULT_ADDRESS: &str = "http://127.0.0.1:4646";

flags! {
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct General {
        /// The address of the agent, or a comma-separated list of addresses to try in order. Overrides the NOMAD_ADDR
        /// environment variable if set. Default = those of the current context, or else http://127.0.0.1:4646
        pub address: Option<String> = value("addr"),
        /// The saved connection to use in place of the current one, or "none". Overrides the DROVER_CONTEXT and
        /// NOMAD_ADDR environment variables if set.
        pub context: Option<String> = value("name"),
        /// The region of the servers to forward commands to. Overrides the NOMAD_REGION environment variable if set.
        pub region: Option<String> = value("region"),
        /// The target namespace for queries and actions bound to a namespace. Overrides the NOMAD_NAMESPACE environment
        /// variable if set. '*' stands for all namespaces where the command allows it.
        pub namespace: Option<String> = value("namespace"),
        /// Disables colored command output. NOMAD_CLI_NO_COLOR may be set as well.
        pub no_color: bool,
        /// Forces colored command output. NOMAD_CLI_FORCE_COLOR may be set as well.
        pub force_color: bool,
        /// Path to a PEM encoded CA certificate. Overrides the NOMAD_CACERT environment variable if set.
        pub ca_cert: Option<String> = value("path"),
        /// Path to a directory of PEM encoded CA certificates. Overrides the NOMAD_CAPATH environment variable if set.
        pub ca_path: Option<String> = value("path"),
        /// Path to a PEM encoded client certificate. Overrides the NOMAD_CLIENT_CERT environment variable if set.
        pub client_cert: Option<String> = value("path"),
        /// Path to the key of the client certificate. Overrides the NOMAD_CLIENT_KEY environment variable if set.
        pub client_key: Option<String> = value("path"),
        /// The server name of the TLS connection. Overrides the NOMAD_TLS_SERVER_NAME environment variable if set.
        pub tls_server_name: Option<String> = value("value"),
        /// Do not verify the TLS certificate. NOMAD_SKIP_VERIFY may be set as well.
        pub tls_skip_verify: bool,
        /// The SecretID of an ACL token. Overrides the NOMAD_TOKEN environment variable if set.
        pub token: Option<String> = value("token"),
    }
}

/// Connection settings, resolved from flags and environment.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Connection {
    /// Includes the scheme.
    pub address: String,
    /// Empty: the agent's own region.
    pub region: String,
    /// Empty: `default`.
    pub namespace: String,
    /// Empty: anonymous.
    pub token: String,
    /// `user:password` for a proxy in front of the API; empty for none.
    pub http_auth: String,
    /// Used for `https://` addresses.
    pub tls: ClientTls,
    /// The name of the context that has supplied settings; empty for none.
    pub context: String,
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Token and password stay out of logs.
        f.debug_struct("Connection")
            .field("address", &self.address)
            .field("region", &self.region)
            .field("namespace", &self.namespace)
            .finish_non_exhaustive()
    }
}

impl General {
    /// Resolves the settings: flags override the environment, which overrides the defaults. This reads no
    /// context, as `console::connection` does.
    pub fn connection(&self, environment: impl Fn(&str) -> Option<String>) -> Connection {
        let pick = |flag: &Option<String>, variable: &str| {
            let flag = flag.clone().filter(|text| !text.is_empty());
            flag.or_else(|| environment(variable)).unwrap_or_default()
        };
        let mut address = pick(&self.address, "NOMAD_ADDR");
        if address.is_empty() {
            DEFAULT_ADDRESS.clone_into(&mut address);
        }
        Connection {
            address,
            context: String::new(),
            region: pick(&self.region, "NOMAD_REGION"),
            namespace: pick(&self.namespace, "NOMAD_NAMESPACE"),
            token: pick(&self.token, "NOMAD_TOKEN"),
            http_auth: environment("NOMAD_HTTP_AUTH").unwrap_or_default(),
            tls: ClientTls {
                ca_cert: pick(&self.ca_cert, "NOMAD_CACERT"),
                ca_path: pick(&self.ca_path, "NOMAD_CAPATH"),
                client_cert: pick(&self.client_cert, "NOMAD_CLIENT_CERT"),
                client_key: pick(&self.client_key, "NOMAD_CLIENT_KEY"),
                server_name: pick(&self.tls_server_name, "NOMAD_TLS_SERVER_NAME"),
                skip_verify: self.tls_skip_verify
                    || environment("NOMAD_SKIP_VERIFY")
                        .is_some_and(|value| gotext::strconv::parse_bool(&value.to_lowercase()) == Ok(true)),
            },
        }
    }

    /// Whether to color the output. `-no-color` overrides `-force-color`.
    pub fn color(&self, terminal: bool, environment: impl Fn(&str) -> Option<String>) -> bool {
        let set = |variable: &str| environment(variable).is_some_and(|value| !value.is_empty());
        if self.no_color || set("NOMAD_CLI_NO_COLOR") {
            return false;
        }
        if self.force_color || set("NOMAD_CLI_FORCE_COLOR") {
            return true;
        }
        terminal && !set("NO_COLOR")
    }
}
