//! Tokens, policies and roles.

mod login;

pub use login::{auth_method, auth_methods, binding_rule, binding_rules};

use crate::output::{key_values, list};
use api::acl::{Policy, PolicyStub, Role, Token, TokenStub};
use sorting::SliceOrder;

pub fn token(token: &Token) -> String {
    let mut pairs = vec![
        ("Accessor ID", token.accessor_id.clone()),
        ("Secret ID", token.secret_id.clone()),
        ("Name", token.name.clone()),
        ("Type", token.kind.clone()),
        ("Global", token.global.to_string()),
        ("Create Time", go_time(&token.create_time)),
        ("Expiry Time", token.expiration_time.as_deref().map(go_time).unwrap_or_default()),
        ("Create Index", token.create_index.to_string()),
        ("Modify Index", token.modify_index.to_string()),
    ];
    if token.kind == "management" {
        pairs.extend(["Policies", "Roles"].map(|key| (key, "n/a".to_owned())));
        return key_values(&pairs);
    }
    pairs.push(("Policies", format!("[{}]", token.policies.join(" "))));
    let roles = table(&token.roles, "<none>", ["ID", "Name"], |role| [role.id.clone(), role.name.clone()]);
    format!("{}\n\nRoles\n{roles}", key_values(&pairs))
}

pub fn tokens(all: &[TokenStub], now_ns: i64) -> String {
    table(all, "No tokens found", ["Name", "Type", "Global", "Accessor ID", "Expired"], |token| {
        let expired = token
            .expiration_time
            .as_deref()
            .and_then(api::time::parse_rfc3339)
            .is_some_and(|ns| ns <= now_ns);
        [
            token.name.clone(),
            token.kind.clone(),
            token.global.to_string(),
            token.accessor_id.clone(),
            expired.to_string(),
        ]
    })
}

pub fn policy(policy: &Policy) -> String {
    let mut text = key_values(&[
        ("Name", &policy.name),
        ("Description", &policy.description),
        ("CreateIndex", &policy.create_index.to_string()),
        ("ModifyIndex", &policy.modify_index.to_string()),
    ]);
    if let Some(to) = &policy.job_acl {
        text += "\n\nAssociated Workload\n";
        text += &key_values(&[
            ("Namespace", &to.namespace),
            ("JobID", &to.job_id),
            ("Group", &to.group),
            ("Task", &to.task),
        ]);
    }
    format!("{text}\n\nRules\n\n{}", policy.rules)
}

pub fn policies(all: &[PolicyStub]) -> String {
    table(all, "No policies found", ["Name", "Description"], |policy| {
        [policy.name.clone(), policy.description.clone()]
    })
}

/// The caller's policies, with the tasks that they are attached to.
pub fn own_policies(all: &[PolicyStub]) -> String {
    table(
        all,
        "No policies found for this identity.",
        ["Name", "Job ID", "Group Name", "Task Name"],
        |policy| {
            let [job, group, task] = policy
                .job_acl
                .as_ref()
                .map_or(["<unavailable>"; 3], |to| [&to.job_id, &to.group, &to.task].map(String::as_str));
            [policy.name.as_str(), job, group, task].map(str::to_owned)
        },
    )
}

pub fn role(role: &Role) -> String {
    key_values(&[
        ("ID", &role.id),
        ("Name", &role.name),
        ("Description", &role.description),
        ("Policies", &policy_names(role)),
        ("Create Index", &role.create_index.to_string()),
        ("Modify Index", &role.modify_index.to_string()),
    ])
}

pub fn roles(all: &[Role]) -> String {
    table(all, "No ACL roles found", ["ID", "Name", "Description", "Policies"], |role| {
        [role.id.clone(), role.name.clone(), role.description.clone(), policy_names(role)]
    })
}

fn policy_names(role: &Role) -> String {
    let mut names: Vec<_> = role.policies.iter().map(|link| link.name.as_str()).collect();
    names.order();
    names.join(",")
}

fn table<T, const N: usize>(
    all: &[T],
    if_empty: &str,
    heading: [&str; N],
    row: impl Fn(&T) -> [String; N],
) -> String {
    let rows: Vec<_> = [heading.map(str::to_owned)].into_iter().chain(all.iter().map(row)).collect();
    if all.is_empty() { if_empty.to_owned() } else { list(&rows) }
}

/// An RFC 3339 time in UTC as Go prints it.
fn go_time(text: &str) -> String {
    text.replace('T', " ").replace('Z', " +0000 UTC")
}
