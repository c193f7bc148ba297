//! Which namespace a service's name means to a caller who is in none and names none.

use model::id::DEFAULT_NAMESPACE;
use state::State;

/// The only namespace that has the name, among those that the caller sees, and otherwise `default`.
///
/// A job that only declares the name counts too. So the name does not lead to staging while production is down.
pub fn implied_namespace<'a>(state: &'a State, service: &str, sees: impl Fn(&str) -> bool) -> &'a str {
    let mut namespaces = state.namespaces_of_service(service).filter(|namespace| sees(namespace));
    let first = namespaces.next().filter(|first| *first != DEFAULT_NAMESPACE);
    first.filter(|first| namespaces.all(|other| other == *first)).unwrap_or(DEFAULT_NAMESPACE)
}
