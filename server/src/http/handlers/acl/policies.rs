//! Handlers for policies. A caller without a management token sees only its own.

use std::sync::Arc;

use acl::{Block, Capability, Scope};
use api::acl::{
    DETAIL_HEADER, LevelRule, NamedRule, ParsedRules, PathRule, Policy, PolicyStub, VariableRules,
};
use http::StatusCode;
use model::acl::Kind;
use model::wire::List;
use state::State;

use super::{Answered, not_empty};
use crate::http::HttpApp;
use app::requests::caller::{Caller, Identity, require};
use app::requests::message::{Request, Response};

const NO_NAME: &str = "Missing Policy Name";
/// The most characters of an explanation, which may quote the policy.
const DETAIL_MAX: usize = 1_500;

pub(in crate::http) async fn list(app: &Arc<HttpApp>, request: &Request) -> Answered {
    super::list(app, request, |state, prefix| visible(state, &request.caller, prefix)).await
}

pub(in crate::http) async fn own(app: &Arc<HttpApp>, request: &Request) -> Answered {
    require(!matches!(request.caller.identity, Identity::Unchecked | Identity::Anonymous), "an ACL token")?;
    super::list(app, request, |state, prefix| List(visible(state, &request.caller, prefix))).await
}

pub(in crate::http) async fn read(app: &Arc<HttpApp>, request: &Request, name: &str) -> Answered {
    not_empty(name, NO_NAME)?;
    let caller = &request.caller;
    require(
        caller.rights.is_management()
            || caller.identity.policies(&app.state()).iter().any(|policy| policy.name == name),
        "a management token, or one with this policy",
    )?;
    super::read(app, request, "policy", |state| state.acl().get(Kind::Policy, name)).await
}

pub(in crate::http) async fn put(app: &HttpApp, request: &Request, name: &str) -> Answered {
    not_empty(name, NO_NAME)?;
    let body: Policy = api::json::from_slice(&request.body)?;
    super::same(name, &body.name, "policy name")?;
    crate::http::handlers::policy_text::check_line_ends(&body.rules)?;
    let written = app.acls().put_policy(body.clone()).await.map(|done| Response::written(done.index));
    let (what, detail) = match acl::Policy::review(&body.rules) {
        Ok(warnings) if warnings.is_empty() || written.is_err() => return written,
        Ok(warnings) => ("a part of a policy has no effect", warnings.join("; ")),
        Err(mistake) => ("refused a policy", mistake.detail),
    };
    let printable = |letter: char| if letter.is_ascii_graphic() { letter } else { ' ' };
    let detail: String = detail.chars().take(DETAIL_MAX).map(printable).collect();
    tracing::warn!(policy = name, reason = detail, "{what}");
    Ok(written.unwrap_or_else(|refusal| refusal.into_response()).with_header(DETAIL_HEADER, detail))
}

/// Deleting an unknown policy is not an error.
pub(in crate::http) async fn delete(app: &HttpApp, _: &Request, name: &str) -> Answered {
    not_empty(name, NO_NAME)?;
    Ok(Response::written(app.acls().delete_acl(Kind::Policy, name).await?.0))
}

pub(in crate::http) async fn add_slash(_: &HttpApp, _: &Request) -> Answered {
    Ok(Response::empty(StatusCode::TEMPORARY_REDIRECT).with_header("location", "/v1/acl/policy/"))
}

fn visible(state: &State, caller: &Caller, prefix: &str) -> Vec<PolicyStub> {
    let policies = match caller.rights.is_management() {
        true => state.acl().policies.starting_with(prefix).collect(),
        false => caller.identity.policies(state),
    };
    policies
        .into_iter()
        .filter(|policy| policy.name.starts_with(prefix))
        .map(|policy| (&**policy).into())
        .collect()
}

pub(super) fn shown(policy: &model::acl::Policy) -> Policy {
    let PolicyStub { create_index, description, hash, job_acl, modify_index, name } = policy.into();
    let (rules, rules_json) = (policy.rules.clone(), parsed(&policy.rules));
    Policy { create_index, description, hash, job_acl, modify_index, name, rules, rules_json }
}

fn parsed(rules: &str) -> Option<ParsedRules> {
    let policy = acl::Policy::parse(rules).ok()?;
    let blocks = |scope| policy.blocks.iter().filter(move |block| block.scope == scope);
    let level = |scope| {
        blocks(scope)
            .next()
            .map(|block| LevelRule { capabilities: names(block), policy: block.level.clone() })
    };
    let named = |scope| List(blocks(scope).map(named_rule).collect());
    Some(ParsedRules {
        agent: level(Scope::Agent),
        host_volumes: named(Scope::HostVolume),
        namespaces: named(Scope::Namespace),
        node: level(Scope::Node),
        node_pools: named(Scope::NodePool),
        operator: level(Scope::Operator),
        plugin: level(Scope::Plugin),
        quota: level(Scope::Quota),
        raw: rules.to_owned(),
        sentinel: level(Scope::Sentinel),
    })
}

fn named_rule(block: &Block) -> NamedRule {
    let paths: Vec<_> = block
        .paths
        .iter()
        .map(|path| PathRule { capabilities: names(path), path_spec: path.name.clone() })
        .collect();
    let variables = (!paths.is_empty()).then_some(VariableRules { paths });
    // Only a namespace has the key, even if it is null.
    let variables = (block.scope == Scope::Namespace).then_some(variables);
    NamedRule { capabilities: names(block), name: block.name.clone(), policy: block.level.clone(), variables }
}

/// The capabilities that could have been written out in this block.
fn names(block: &Block) -> List<String> {
    let listable = |capability: &&Capability| block.scope.capabilities().contains(capability);
    List(block.capabilities.iter().filter(listable).map(|capability| capability.name().to_owned()).collect())
}
