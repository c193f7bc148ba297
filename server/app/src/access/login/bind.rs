//! Applies an auth method's binding rules to verified claims.

use std::collections::{BTreeMap, BTreeSet};

use api::acl::{RoleLink, Token};
use api::time::OptionalDuration;
use filter::Filter;
use model::wire::Dict;
use serde_json::{Value, json};
use state::State;

use super::Method;

/// The token that these claims earn. Rules that name a missing role or policy grant nothing.
pub(super) fn token(
    state: &State,
    Method { stored, config }: &Method,
    claims: &Value,
) -> Result<Token, String> {
    let values = mapped(claims, &config.claim_mappings, |claim| match claim {
        Value::Array(_) => Some(claim.to_string()),
        one => text(one),
    })?;
    let lists = mapped(claims, &config.list_claim_mappings, |claim| match claim {
        Value::Null => Some(Vec::new()),
        Value::Array(several) => several.iter().map(text).collect(),
        one => Some(vec![text(one)?]),
    })?;
    let selectable = json!({ "value": values, "list": lists });
    let variable = |name: &str| match name {
        "auth_method_type" => Some(&stored.kind),
        "auth_method_name" => Some(&stored.name),
        _ => values.get(name.strip_prefix("value.")?),
    };
    let selects = |selector: &str| {
        selector.is_empty()
            || Filter::parse(selector).is_ok_and(|filter| filter.matches(&selectable).unwrap_or(false))
    };
    let token = Token {
        name: interpolate(&stored.token_name_format, variable)?,
        global: stored.token_locality == "global",
        expiration_ttl: OptionalDuration(stored.max_token_ttl_ns),
        ..Token::default()
    };
    let (acl, mut policies, mut roles) = (state.acl(), BTreeSet::new(), Vec::new());
    for rule in acl
        .binding_rules
        .starting_with("")
        .filter(|rule| rule.auth_method == stored.name && selects(&rule.selector))
    {
        let name = interpolate(&rule.bind_name, variable)?;
        match rule.bind_type.as_str() {
            "management" => return Ok(Token { kind: "management".to_owned(), ..token }),
            "policy" if acl.policies.get(&name).is_some() => drop(policies.insert(name)),
            "role" if acl.role_named(&name).is_some() => roles.push(RoleLink { name, id: String::new() }),
            _ => {}
        }
    }
    if policies.is_empty() && roles.is_empty() {
        return Err("no role or policy bindings matched".to_owned());
    }
    Ok(Token {
        kind: "client".to_owned(),
        policies: Vec::from_iter(policies).into(),
        roles: roles.into(),
        ..token
    })
}

/// Reads the claims that `mappings` name, plainly or by a JSON pointer.
fn mapped<T>(
    claims: &Value,
    mappings: &Dict,
    read: impl Fn(&Value) -> Option<T>,
) -> Result<BTreeMap<String, T>, String> {
    let one = |(claim, name): (&String, &String)| {
        let found = if claim.starts_with('/') { claims.pointer(claim) } else { claims.get(claim) };
        let value = read(found.unwrap_or(&Value::Null))
            .ok_or_else(|| format!("error converting claim '{claim}' to string"))?;
        Ok((name.clone(), value))
    };
    mappings.iter().map(one).collect()
}

fn text(claim: &Value) -> Option<String> {
    match claim {
        Value::Null => Some(String::new()),
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(claim.to_string()),
        Value::Array(_) | Value::Object(_) => None,
    }
}

/// Replaces each `${name}`. What a claim holds is not looked at again.
fn interpolate<'a>(template: &str, variable: impl Fn(&str) -> Option<&'a String>) -> Result<String, String> {
    let mut parts = template.split("${");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let known =
            part.split_once('}').and_then(|(name, rest)| Some([variable(name.trim())?.as_str(), rest]));
        text.extend(known.ok_or_else(|| {
            format!("cannot compute {template:?}: a variable is not closed or not in ClaimMappings")
        })?);
    }
    Ok(text)
}
