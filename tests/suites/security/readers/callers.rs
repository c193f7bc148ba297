//! A caller for each single right that a policy can grant, one for another team, and one without a token.

use acl::{Capability, Scope};

use super::world::World;

/// Rights that open nothing of a team by themselves, and that some routes need beside one in the namespace.
const BESIDE: &str = "plugin { policy = \"read\" }\nhost_volume \"*\" { policy = \"write\" }";

pub(super) struct Caller {
    /// As in the manual's table: a capability in the team's namespace, or `block:capability`.
    pub(super) right: String,
    pub(super) token: String,
    /// The namespace in which it has its right; empty for a right in the whole cluster.
    pub(super) home: String,
}

impl Caller {
    pub(super) fn has(&self, right: &str) -> bool {
        [&self.right, "anonymous"].contains(&right) || right == "plugin:read" && !self.home.is_empty()
    }
}

/// The rules of a token with these capabilities in a namespace.
pub(super) fn holding(namespace: &str, capabilities: &[&str]) -> String {
    format!("namespace {namespace:?} {{ capabilities = {capabilities:?} }}\n{BESIDE}")
}

pub(super) async fn all(world: &World) -> Vec<Caller> {
    let team = world.team.as_str();
    let mut rules = vec![("neighbour".to_owned(), "blue", holding("blue", &names(Scope::Namespace)))];
    rules.extend(
        names(Scope::Namespace).into_iter().map(|name| (name.to_owned(), team, holding(team, &[name]))),
    );
    for name in names(Scope::Variable) {
        let path = format!("path \"*\" {{ capabilities = [{name:?}] }}");
        rules.push((
            format!("variables:{name}"),
            team,
            format!("namespace {team:?} {{ variables {{ {path} }} }}"),
        ));
    }
    for scope in Scope::TOP_LEVEL.into_iter().filter(|scope| *scope != Scope::Namespace) {
        let (key, label) = (scope.key(), if scope.is_labelled() { "\"*\"" } else { "" });
        let levels = ["read", "write"].map(|level| (level, format!("policy = {level:?}")));
        let single = names(scope).into_iter().map(|name| (name, format!("capabilities = [{name:?}]")));
        rules.extend(
            single
                .chain(levels)
                .map(|(name, rule)| (format!("{key}:{name}"), "", format!("{key} {label} {{ {rule} }}"))),
        );
    }
    let mut callers =
        vec![Caller { right: "anonymous".to_owned(), token: String::new(), home: String::new() }];
    for (right, home, rules) in rules {
        callers.push(Caller { right, token: world.token(&rules).await, home: home.to_owned() });
    }
    callers
}

fn names(scope: Scope) -> Vec<&'static str> {
    scope
        .capabilities()
        .iter()
        .filter(|capability| **capability != Capability::Deny)
        .map(|capability| capability.name())
        .collect()
}
