//! `setup`: set up ingress or notifications, or make Consul or Vault accept the identities of tasks.
//!
//! The objects in Consul and Vault have the names that Nomad gives them.

pub(super) mod consul;
mod ingress;
mod notifications;
mod vault;

use super::shared::spec;
use crate::args::{Connection, General};
use crate::console::{Console, Failure, environment};
use crate::definition::Command;
use crate::flags;
use crate::http::ApiClient;
use serde_json::Value;
use transport::ClientTls;

flags! {
    #[derive(Debug)]
    struct Setup {
        /// Where the cluster's public keys are fetched. Default: http://localhost:4646/.well-known/jwks.json
        jwks_url: Option<String> = value("url"),
        /// The CA certificate of that address
        jwks_ca_file: Option<String> = value("path"),
        /// The auth method's name, to keep one beside Nomad's. Default: nomad-workloads in Consul, jwt-nomad in Vault
        auth_method: Option<String> = value("name"),
        /// Remove what this command has created with the same options
        destroy: bool,
        /// Answer every question with yes
        y: bool,
    }
}

/// Consul or Vault.
struct Target {
    client: ApiClient,
    console: Console,
    asks: bool,
}

pub(super) fn command() -> Command {
    Command::group(
        "setup",
        "Set up HTTPS ingress or notifications, or make Consul or Vault accept the identities of tasks",
        vec![consul::command(), ingress::command(), notifications::command(), vault::command()],
    )
}

impl Setup {
    /// The auth method's name, which becomes part of paths.
    fn method<'a>(&'a self, usual: &'a str) -> Result<&'a str, Failure> {
        let name = self.auth_method.as_deref().unwrap_or(usual);
        if name.is_empty()
            || !name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter))
        {
            return Err(Failure::new(format!(
                "Invalid -auth-method {name:?}: expected letters, digits, - and _"
            )));
        }
        Ok(name)
    }

    /// The address of the key set, and its CA certificate or the empty text.
    fn jwks(&self) -> Result<(&str, String), Failure> {
        let certificate = self.jwks_ca_file.as_deref().map(spec::text).transpose();
        let certificate =
            certificate.map_err(|why| Failure::new(format!("Error reading -jwks-ca-file: {why}")))?;
        Ok((
            self.jwks_url.as_deref().unwrap_or("http://localhost:4646/.well-known/jwks.json"),
            certificate.unwrap_or_default(),
        ))
    }
}

/// Fails if an auth method that exists takes its keys from another address, as that of a Nomad beside Drover does.
/// Such a method is neither used nor deleted. `keys` are the agents' settings that name the method.
fn require_trust(method: &str, trusted: &Value, wanted: &str, keys: &str) -> Result<(), Failure> {
    if trusted == wanted {
        return Ok(());
    }
    let trusted = trusted.as_str().filter(|url| !url.is_empty()).unwrap_or("another source");
    Err(Failure::new(format!(
        "[✘] The auth method {method:?} exists, and takes its keys from {trusted} instead of {wanted}. If that is \
         this cluster, give it as -jwks-url. If it is Nomad, run this command with -auth-method=drover-workloads, and \
         set {keys} to that name on the client agents."
    )))
}

impl Target {
    /// `Null` if there is nothing at the path.
    async fn read(&self, path: &str) -> Result<Value, Failure> {
        match self.client.get(path, &[]).await {
            Ok((found, _)) => Ok(found),
            Err(error) if error.is_not_found() => Ok(Value::Null),
            Err(error) => Err(Failure::because(&format!("[✘] Could not read {path}"), &error)),
        }
    }

    /// Leaves an object that exists as it is, because an operator may have changed it.
    async fn create(&self, what: &str, exists: bool, path: &str, body: &Value) -> Result<(), Failure> {
        if exists {
            self.console.line(format!("[✔] The {what} already exists."));
            return Ok(());
        }
        self.confirm(&format!("{body:#}\nCreate this {what}?"))?;
        self.client
            .put::<_, Value>(path, &[], body)
            .await
            .map_err(|e| Failure::because(&format!("[✘] Could not create {what}"), &e))?;
        self.console.line(format!("[✔] Created {what}."));
        Ok(())
    }

    async fn delete(&self, what: &str, path: &str) -> Result<(), Failure> {
        self.confirm(&format!("Delete the {what}?"))?;
        self.client
            .delete::<Value>(path, &[])
            .await
            .map_err(|e| Failure::because(&format!("[✘] Could not delete {what}"), &e))?;
        self.console.line(format!("[✔] Deleted {what}."));
        Ok(())
    }

    fn confirm(&self, question: &str) -> Result<(), Failure> {
        let agreed = !self.asks || self.console.confirm(question, "")?;
        if agreed {
            Ok(())
        } else {
            Err(Failure::new("Stopped. Run the command again to go on, with -y to skip the questions."))
        }
    }
}

/// A client with the TLS settings of the variables that start with `prefix`. It never sends the cluster's own token.
fn connect(prefix: &str, address: String, skip_verify: bool) -> Result<ApiClient, Failure> {
    let [ca_cert, ca_path, client_cert, client_key, server_name] =
        ["CACERT", "CAPATH", "CLIENT_CERT", "CLIENT_KEY", "TLS_SERVER_NAME"]
            .map(|name| variable(&format!("{prefix}_{name}")).unwrap_or_default());
    let tls = ClientTls { ca_cert, ca_path, client_cert, client_key, server_name, skip_verify };
    ApiClient::new(Connection { address, tls, ..General::default().connection(|_| None) })
        .map_err(|e| Failure::because("Error initializing client", &e))
}

fn variable(name: &str) -> Option<String> {
    environment(name).filter(|value| !value.is_empty())
}

fn switch(name: &str) -> Option<bool> {
    variable(name).map(|value| !matches!(value.to_lowercase().as_str(), "0" | "f" | "false"))
}
