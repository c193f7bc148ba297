//! Handlers for the bootstrap, tokens and one-time tokens.

use std::sync::Arc;

use api::acl::{BootstrapRequest, ExchangeRequest, Token, TokenStub};
use api::json::JsonError;
use model::acl::Kind;
use state::{State, Table};

use super::{Answered, not_empty, written};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::handlers::unsupported;
use crate::http::lookup;
use crate::http::page::{self, seek};
use app::access::acl::tokens::without_secret;
use app::requests::caller::{Identity, require};
use app::requests::error::ApiError;
use app::requests::message::Request;

const UNKNOWN: &str = "ACL token not found";
const NO_ACCESSOR: &str = "Missing Token Accessor";
const LOOKUP_FOR_WRITE: &str = "token lookup failed: acl token";

pub(in crate::http) async fn bootstrap(app: &HttpApp, request: &Request) -> Answered {
    let body = match api::json::from_slice(&request.body) {
        Err(JsonError::Empty) => BootstrapRequest::default(),
        body => {
            body.map_err(|error| ApiError::BadRequest(format!("failed to decode request body: {error}")))?
        }
    };
    written(app, request, app.acls().bootstrap_acls(&body.bootstrap_secret).await?)
}

/// A filter sees the names of a token's roles, which only the state has.
type Listed<'a> = (&'a State, &'a Arc<model::acl::Token>);

fn stub(state: &State, token: &model::acl::Token) -> TokenStub {
    TokenStub::from(without_secret(state, token))
}

pub(in crate::http) async fn list(app: &Arc<HttpApp>, request: &Request) -> Answered {
    lookup::prefix(request.param("prefix"), "acl token")?;
    let only_global = request.params.flag("global").unwrap_or(false);
    blocking::read(app, request, &[Table::Acl], |state, options| {
        let tokens: Box<dyn DoubleEndedIterator<Item = _>> =
            match options.prefix.to_ascii_lowercase().as_str() {
                "" => Box::new(state.acl().tokens_created(seek::indexes(options))),
                prefix => Box::new(Vec::from_iter(state.acl().tokens.starting_with(prefix)).into_iter()),
            };
        let wanted = tokens.filter(|token| token.global || !only_global);
        let position = |(_, token): &Listed<'_>| {
            page::Token::created(options, token.written.create_index, token.accessor_id.clone())
        };
        let view = FilterView::<Listed<'_>>::new("*ACLToken", |(state, token)| {
            filter_types::json(stub(state, token))
        });
        let page = page::take(wanted.map(|token| (state, token)), options, position, view);
        let state = state.clone();
        page.map(|found| Vec::from_iter(found.into_iter().map(|(_, token)| token.clone())))
            .each(move |token| stub(&state, token))
    })
    .await
}

pub(in crate::http) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Answered {
    not_empty(id, NO_ACCESSOR)?;
    require(
        request.caller.rights.is_management() || request.caller.accessor_id() == id,
        "a management token, or this token itself",
    )?;
    let id = lookup::id(id, "acl token")?.to_string();
    app.keys().fetch_missing_keys().await;
    super::read(app, request, "token", |state| state.acl().get(Kind::Token, &id)).await
}

pub(in crate::http) async fn own(app: &Arc<HttpApp>, request: &Request) -> Answered {
    let caller = &request.caller;
    let anonymous = || Token {
        accessor_id: caller.accessor_id().to_owned(),
        name: caller.name(),
        kind: "client".to_owned(),
        policies: vec![caller.accessor_id().to_owned()].into(),
        create_time: api::time::ZERO_TIME.to_owned(),
        ..Token::default()
    };
    let secret_id = request.secret().to_ascii_lowercase();
    let find = |state: &State| match &caller.identity {
        Identity::Unchecked => Some(unsupported::token_without_acls()),
        Identity::Token(token) => {
            let token = state.acl().tokens.get(&token.accessor_id)?;
            Some(Token { secret_id: secret_id.clone(), ..without_secret(state, token) })
        }
        Identity::Anonymous => Some(anonymous()),
        _ => None,
    };
    // A caller must be able to check its token while there is no leader, so only a watcher waits for one.
    if !request.param("index").is_empty() {
        return blocking::read(app, request, &[Table::Acl], |state, _| {
            find(state).map_or(Found::missing(UNKNOWN), Found::new)
        })
        .await;
    }
    let state = app.state();
    let token = find(&state).ok_or_else(|| ApiError::NotFound(UNKNOWN.to_owned()))?;
    let index = state.table_index(Table::Acl).max(1);
    Ok(blocking::indexed(app, request.respond(&token), index, false))
}

/// `id` is empty on the route that has none.
pub(in crate::http) async fn put(app: &HttpApp, request: &Request, id: &str) -> Answered {
    let body: Token = api::json::from_slice(&request.body)?;
    super::same(id, &body.accessor_id, "token accessor")?;
    if !body.accessor_id.is_empty() {
        lookup::id(&body.accessor_id, LOOKUP_FOR_WRITE)?;
    }
    written(app, request, app.acls().put_token(body).await?)
}

pub(in crate::http) async fn delete(app: &HttpApp, _: &Request, id: &str) -> Answered {
    not_empty(id, NO_ACCESSOR)?;
    let id = match lookup::id(id, LOOKUP_FOR_WRITE) {
        Err(ApiError::Refused(text)) => return Err(ApiError::BadRequest(text)),
        id => id?.to_string(),
    };
    super::delete(
        app,
        Kind::Token,
        &id,
        ApiError::BadRequest(format!("Cannot delete nonexistent tokens: {id}")),
    )
    .await
}

pub(in crate::http) async fn create_one_time(app: &HttpApp, request: &Request) -> Answered {
    if request.secret().is_empty() {
        return Err(ApiError::Refused("acl token lookup failed: missing secret id".to_owned()));
    }
    let created = app
        .acls()
        .create_one_time_token(request.caller.token().ok_or_else(super::not_a_token)?, request.secret())
        .await?;
    Ok(request.respond(&created).with_header("x-nomad-index", created.index))
}

pub(in crate::http) async fn exchange(app: &HttpApp, request: &Request) -> Answered {
    let ExchangeRequest { one_time_secret_id: secret } = api::json::from_slice(&request.body)?;
    if secret.is_empty() {
        return Err(ApiError::Refused("one-time token lookup failed: missing secret".to_owned()));
    }
    lookup::id(&secret, "one-time token")?;
    let exchanged = app.acls().exchange_one_time_token(&secret).await?;
    Ok(request.respond(&exchanged).with_header("x-nomad-index", exchanged.index))
}
