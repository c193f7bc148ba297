//! `setup vault`: make Vault accept the identities of tasks.

use super::{Setup, Target, connect, switch, variable};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::{Value, json};

const NAME: &str = "nomad-workloads";
/// Each object's name in messages, and its path.
const METHOD: (&str, &str) = ("JWT auth method \"jwt-nomad\"", "/v1/sys/auth/jwt-nomad");
const CONFIG: (&str, &str) = ("configuration of \"jwt-nomad\"", "/v1/auth/jwt-nomad/config");
const POLICY: (&str, &str) = ("policy \"nomad-workloads\"", "/v1/sys/policies/acl/nomad-workloads");
const ROLE: (&str, &str) = ("role \"nomad-workloads\"", "/v1/auth/jwt-nomad/role/nomad-workloads");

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
    if args.destroy {
        // Vault deletes a method's configuration and roles with it.
        vault.delete(POLICY.0, POLICY.1).await?;
        return vault.delete(METHOD.0, METHOD.1).await.map(|()| 0);
    }
    let (url, certificate) = args.jwks()?;
    vault.create(METHOD.0, accessor(&vault).await?.is_some(), METHOD.1, &json!({ "type": "jwt" })).await?;
    let accessor =
        accessor(&vault).await?.ok_or_else(|| Failure::new("[✘] Vault does not list the new auth method"))?;
    let config = json!({
        "jwks_url": url, "jwks_ca_pem": certificate, "jwt_supported_algs": ["EdDSA", "RS256"], "default_role": NAME,
    });
    let claims =
        Value::from_iter(["nomad_job_id", "nomad_namespace", "nomad_task"].map(|claim| (claim, claim)));
    let role = json!({
        "role_type": "jwt", "bound_audiences": "vault.io", "claim_mappings": claims,
        "user_claim": "/nomad_job_id", "user_claim_json_pointer": true,
        "token_type": "service", "token_period": "30m", "token_policies": [NAME],
    });
    for ((what, path), body) in
        [(CONFIG, config), (POLICY, json!({ "policy": policy(&accessor, mount) })), (ROLE, role)]
    {
        vault.create(what, !vault.read(path).await?.is_null(), path, &body).await?;
    }
    console.line("\nVault now accepts identities with the audience \"vault.io\".");
    console.line(format!("Each may read {mount}/data/<namespace>/<job> and what is below it."));
    Ok(0)
}

async fn accessor(vault: &Target) -> Result<Option<String>, Failure> {
    Ok(vault.read("/v1/sys/auth").await?["data"]["jwt-nomad/"]["accessor"].as_str().map(str::to_owned))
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
