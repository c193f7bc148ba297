//! `setup vault`: make Vault accept the identities of tasks.

use super::{Setup, Target, connect, require_trust, switch, variable};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::{Value, json};

const NAME: &str = "nomad-workloads";
const METHOD: &str = "jwt-nomad";

flags! {
    #[derive(Debug)]
    struct SetupVault {
        setup: Setup,
        /// Where the key-value engine that tasks read is mounted. Default: secret
        kv_path: Option<String> = value("path"),
    }
}

pub(super) fn command() -> Command {
    Command::new("vault", "Set up the Vault at VAULT_ADDR, with VAULT_TOKEN", run)
        .example("-jwks-url=http://10.0.0.1:4646/.well-known/jwks.json")
        .arity(Arity::none())
}

async fn run(args: &SetupVault, console: Console) -> Result<u8, Failure> {
    let (mount, args) = (args.kv_path.as_deref().unwrap_or("secret").trim_matches('/'), &args.setup);
    // The path becomes part of a policy, where other characters have a meaning.
    if mount.is_empty() || !mount.chars().all(|letter| letter.is_alphanumeric() || "-_./".contains(letter)) {
        return Err(Failure::new(format!("Invalid -kv-path {mount:?}: expected the path of a mount")));
    }
    let address = variable("VAULT_ADDR").unwrap_or_else(|| "https://127.0.0.1:8200".to_owned());
    let client = connect("VAULT", address, switch("VAULT_SKIP_VERIFY") == Some(true))?
        .with_header("X-Vault-Token", &variable("VAULT_TOKEN").unwrap_or_default())
        .with_header("X-Vault-Namespace", &variable("VAULT_NAMESPACE").unwrap_or_default());
    let vault = Target { client, console, asks: !args.y };
    let method = args.method(METHOD)?;
    // A policy names its method's accessor, so each method needs one of its own.
    let policy_name = if method == METHOD { NAME } else { method };
    let (method_title, method_path) =
        (format!("JWT auth method {method:?}"), format!("/v1/sys/auth/{method}"));
    let (policy_title, policy_path) =
        (format!("policy {policy_name:?}"), format!("/v1/sys/policies/acl/{policy_name}"));
    let config_path = format!("/v1/auth/{method}/config");
    let (url, certificate) = args.jwks()?;
    let exists = accessor(&vault, method).await?.is_some();
    let configured = if exists { vault.read(&config_path).await? } else { Value::Null };
    if !configured.is_null() {
        require_trust(method, &configured["data"]["jwks_url"], url, "vault.jwt_auth_backend_path")?;
    }
    if args.destroy {
        // Vault deletes a method's configuration and roles with it.
        vault.delete(&policy_title, &policy_path).await?;
        return vault.delete(&method_title, &method_path).await.map(|()| 0);
    }
    vault.create(&method_title, exists, &method_path, &json!({ "type": "jwt" })).await?;
    let accessor = accessor(&vault, method)
        .await?
        .ok_or_else(|| Failure::new("[✘] Vault does not list the new auth method"))?;
    let config = json!({
        "jwks_url": url, "jwks_ca_pem": certificate, "jwt_supported_algs": ["EdDSA", "RS256"], "default_role": NAME,
    });
    let claims =
        Value::from_iter(["nomad_job_id", "nomad_namespace", "nomad_task"].map(|claim| (claim, claim)));
    let role = json!({
        "role_type": "jwt", "bound_audiences": "vault.io", "claim_mappings": claims,
        "user_claim": "/nomad_job_id", "user_claim_json_pointer": true,
        "token_type": "service", "token_period": "30m", "token_policies": [policy_name],
    });
    for (what, path, body) in [
        (format!("configuration of {method:?}"), config_path, config),
        (policy_title, policy_path, json!({ "policy": policy(&accessor, mount) })),
        (format!("role {NAME:?}"), format!("/v1/auth/{method}/role/{NAME}"), role),
    ] {
        vault.create(&what, !vault.read(&path).await?.is_null(), &path, &body).await?;
    }
    console.line("\nVault now accepts identities with the audience \"vault.io\".");
    console.line(format!("Each may read {mount}/data/<namespace>/<job> and what is below it."));
    Ok(0)
}

async fn accessor(vault: &Target, method: &str) -> Result<Option<String>, Failure> {
    Ok(vault.read("/v1/sys/auth").await?["data"][format!("{method}/")]["accessor"]
        .as_str()
        .map(str::to_owned))
}

fn policy(accessor: &str, mount: &str) -> String {
    let [namespace, job] = ["nomad_namespace", "nomad_job_id"]
        .map(|claim| format!("{{{{identity.entity.aliases.{accessor}.metadata.{claim}}}}}"));
    let paths = [
        (format!("data/{namespace}/{job}/*"), "read"),
        (format!("data/{namespace}/{job}"), "read"),
        ("metadata/*".to_owned(), "list"),
    ];
    paths
        .map(|(path, right)| format!("path \"{mount}/{path}\" {{\n  capabilities = [\"{right}\"]\n}}\n"))
        .join("\n")
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_policy_names_only_the_given_mount() {
        let policy = super::policy("a", "kv");
        assert!(policy.contains("path \"kv/data/") && !policy.contains("secret/"), "{policy}");
    }
}
