//! `namespace apply`: create or update a namespace.

use crate::args::General;
use crate::command::shared::keys::{self, Holds, Keys};
use crate::command::shared::{job_file, spec};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::path_segment;
use api::namespaces::Namespace;
use serde_json::{Value, json};

const PREEMPT_OTHERS: &str = "PreemptOthers";
const FILE: Keys = &[
    ("name", "Name", Holds::Value),
    ("description", "Description", Holds::Value),
    ("quota", "Quota", Holds::Value),
    ("preempt_others", PREEMPT_OTHERS, Holds::Value),
    ("meta", "Meta", Holds::Texts),
    ("required_extra_claims", "RequiredExtraClaims", Holds::Texts),
    ("optional_extra_claims", "OptionalExtraClaims", Holds::Texts),
    ("capabilities", "Capabilities", Holds::Block(CAPABILITIES)),
    ("node_pool_config", "NodePoolConfiguration", Holds::Block(ALLOWANCE)),
    ("vault", "VaultConfiguration", Holds::Block(ALLOWANCE)),
    ("consul", "ConsulConfiguration", Holds::Block(ALLOWANCE)),
];
const CAPABILITIES: Keys = &[
    ("enabled_task_drivers", "EnabledTaskDrivers", Holds::Value),
    ("disabled_task_drivers", "DisabledTaskDrivers", Holds::Value),
    ("enabled_network_modes", "EnabledNetworkModes", Holds::Value),
    ("disabled_network_modes", "DisabledNetworkModes", Holds::Value),
    ("max_priority", "MaxPriority", Holds::Value),
    ("protected_by", "ProtectedBy", Holds::Value),
];
const ALLOWANCE: Keys = &[
    ("default", "Default", Holds::Value),
    ("allowed", "Allowed", Holds::Value),
    ("denied", "Denied", Holds::Value),
];

flags! {
    #[derive(Debug)]
    struct NamespaceApply {
        general: General,
        /// Description of the namespace
        description: Option<String> = value("text"),
        /// Quota to attach to the namespace; empty to detach it
        quota: Option<String> = value("name"),
        /// With ACLs, let its jobs evict work of lower priority in other namespaces; =false takes that back
        preempt_others: Option<bool>,
        /// Parse the input as JSON
        json: bool,
        /// Name, or path of a file; `-` is standard input.
        input: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("apply", "Create or update a namespace", run)
        .usage("[options] <input>")
        .example("-description='The shop team' shop")
        .arity(Arity::one("<input>"))
}

async fn run(args: &NamespaceApply, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let failed = |e: &_| Failure::because("Error applying namespace", e);
    let is_file = args.input == "-" || std::path::Path::new(&args.input).is_file();
    let mut namespace = if is_file {
        if args.description.is_some() || args.quota.is_some() {
            console.error("Flags are ignored when a file is specified!");
        }
        let (from, name) = if args.input == "-" { ("stdin", "stdin") } else { ("file", args.input.as_str()) };
        let text =
            spec::text(&args.input).map_err(|why| Failure::new(format!("Failed to read {from}: {why}")))?;
        parse(&text, args.json, name)?
    } else {
        // Fields without a flag keep their value.
        let mut known = match client.get::<Value>(&path_of(&args.input), &[]).await {
            Ok((known, _)) => known,
            Err(error) if error.is_not_found() => json!({ "Name": args.input }),
            Err(error) => return Err(failed(&error)),
        };
        if let Some(description) = &args.description {
            known["Description"] = json!(description);
        }
        if let Some(quota) = &args.quota {
            known["Quota"] = json!(quota);
        }
        // The servers keep this permission by themselves. Sent back, it could undo what was revoked meanwhile.
        if let Some(fields) = known.as_object_mut() {
            fields.remove(PREEMPT_OTHERS);
        }
        known
    };
    if let (Some(is_allowed), Some(fields)) = (args.preempt_others, namespace.as_object_mut()) {
        fields.insert(PREEMPT_OTHERS.to_owned(), json!(is_allowed));
    }
    let name = job_file::field(&namespace, "Name").unwrap_or_default();
    client.put::<_, Value>("/v1/namespace", &[], &namespace).await.map_err(|e| failed(&e))?;
    if namespace[PREEMPT_OTHERS] == true {
        // A leader that is not upgraded yet drops the field without an error.
        let (stored, _) = client.get::<Value>(&path_of(name), &[]).await.map_err(|e| failed(&e))?;
        if stored[PREEMPT_OTHERS] != true {
            return Err(Failure::new(format!(
                "Namespace {name:?} is stored without preempt_others, which its servers do not know. Upgrade them first."
            )));
        }
    }
    console.line(format!("Successfully applied namespace {name:?}!"));
    Ok(0)
}

fn path_of(name: &str) -> String {
    format!("/v1/namespace/{}", path_segment(name))
}

/// Parses a namespace file.
fn parse(text: &str, json: bool, name: &str) -> Result<Value, Failure> {
    let parsed = if json { keys::from_json::<Namespace>(text) } else { keys::from_hcl(text, FILE, name) };
    parsed.map_err(|why| Failure::new(format!("Failed to parse input content: {why}")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn namespace_files_are_parsed() {
        let text = "name = \"dev-b\"\nmeta {\n  owner = \"me\"\n}\ncapabilities {\n  enabled_task_drivers = \
                    [\"raw_exec\"]\n}\n";
        let expected = json!({
            "Name": "dev-b", "Meta": {"owner": "me"}, "Capabilities": {"EnabledTaskDrivers": ["raw_exec"]},
        });
        assert_eq!(super::parse(text, false, "n.hcl"), Ok(expected));
        assert_eq!(super::parse("{\"Name\": \"x\"}", true, "n"), Ok(json!({"Name": "x"})));
        for (text, json, why) in [
            (
                "name = ",
                false,
                "Failed to parse input content: n.hcl:1: expected a value, found the end of the file",
            ),
            ("{", true, "Failed to parse input content: unexpected EOF"),
        ] {
            assert_eq!(super::parse(text, json, "n.hcl").unwrap_err().message, why);
        }
    }
}
