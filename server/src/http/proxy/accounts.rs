//! Chooses whose share of a client agent's budget a response takes. The agent knows no teams, so each token has a share.

use super::ProxyState;
use crate::http::routes::Route;
use app::access::Rule;
use app::requests::answer_memory::Account;
use app::requests::message::Request;
use app::requests::team::Team;

pub(super) fn of_route(state: &ProxyState, request: &Request) -> Account {
    match Route::find(&request.method, &request.path) {
        Ok(route) if !route.row.may_be_put_off() => Account::UNCOUNTED,
        // No server checks the token of such a request, so a stranger could invent one for each.
        Ok(route) if matches!(route.row.rule, Rule::Public) => of_team(state, Team::WithoutToken),
        _ => of_caller(state, request),
    }
}

pub(super) fn of_caller(state: &ProxyState, request: &Request) -> Account {
    of_team(state, Team::of_unchecked_secret(request.secret()))
}

fn of_team(state: &ProxyState, team: Team) -> Account {
    let has_acls = state.proxy.acls_enabled() == Some(true);
    Account::new(&state.budget, if has_acls { team } else { Team::Everyone })
}
