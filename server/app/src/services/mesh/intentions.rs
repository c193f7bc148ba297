//! Checks and commits a change of intentions. The namespace of the destination decides who may make it.

use std::collections::BTreeSet;
use std::sync::Arc;

use acl::{Capability, Right};
use model::mesh::{ANY, FROM_CONSUL, Intention, Party, is_party};
use state::{Operation, State};

use super::leaving_consul::is_stand_in;
use crate::Mesh;
use crate::requests::error::ApiError;
use crate::requests::message::Request;
use crate::requests::message::namespace_or_default;

/// Bytes of a description and the metadata together.
const TEXT_MAX: usize = 4 << 10;

/// What one request does.
#[derive(Default)]
pub struct Change {
    pub remove: Vec<Arc<Intention>>,
    /// All have one destination, and none may have the names of one that stays.
    pub put: Vec<Intention>,
}

impl Mesh<'_> {
    /// `decide` sees the state to which its change is applied.
    ///
    /// # Errors
    /// That of `decide`, an invalid intention, or a missing right.
    pub async fn change_intentions(
        self,
        request: &Request,
        decide: impl FnOnce(&State) -> Result<Change, ApiError>,
    ) -> Result<(), ApiError> {
        request.caller.require(Right::In("*", &[Capability::WriteIntentions]))?;
        let _alone = self.app.changing_mesh.lock().await;
        self.app.catch_up().await?;
        let state = self.app.state();
        let mut change = decide(&state)?;
        for old in &change.remove {
            may_write(request, &old.destination.namespace)?;
        }
        // Only an operator can hold a name in advance.
        let is_team = !request.caller.rights.is_management();
        let awaits = |party: &Party, is_free: bool| is_team && is_free && !party.namespace.is_empty();
        let destination = change.put.first().map(|new| namespace_of(&state, request, &new.destination.name));
        for new in &mut change.put {
            check(new)?;
            destination.unwrap_or_default().clone_into(&mut new.destination.namespace);
            may_write(request, &new.destination.namespace)?;
            new.destination.is_awaited =
                awaits(&new.destination, state.mesh_owner(&new.destination.name).is_none());
        }
        super::limits::check(&state, &change, request.caller.rights.is_management())?;
        let names = |one: &Intention| (one.source.name.clone(), one.destination.name.clone());
        let (remove, mut put) = (Vec::from_iter(change.remove.iter().map(|old| names(old))), change.put);
        let mut seen = BTreeSet::new();
        for new in &mut put {
            new.source.namespace = self.source_owner(&state, request, new)?.to_owned();
            let is_free = state.mesh_owner(&new.source.name).is_none() || hands_over(&state, new);
            new.source.is_awaited = awaits(&new.source, is_free);
            super::joining_consul::carry_mark(&state, new);
            let pair = names(new);
            let exists = state.intention(&pair.0, &pair.1).is_some_and(|old| !is_stand_in(old));
            if (exists && !remove.contains(&pair)) || !seen.insert(pair.clone()) {
                return Err(ApiError::BadRequest(format!(
                    "duplicate intention found: {} => {}",
                    pair.0, pair.1
                )));
            }
        }
        // `apply` lets no name change its owner within one command. No call depends on these, because no job has the name.
        let released = Vec::from_iter(put.iter().filter(|new| hands_over(&state, new)).map(names));
        if !released.is_empty() {
            self.app.operate(Operation::ChangeIntentions { remove: released, put: Vec::new() }).await?;
        }
        let default = (ANY.to_owned(), ANY.to_owned());
        if self.is_consuls() && remove.contains(&default) && !seen.contains(&default) {
            put.push(self.stand_in());
        }
        self.app.operate(Operation::ChangeIntentions { remove, put }).await.map(drop)
    }

    /// An allow notes whose service a free source is, or any team could become the allowed caller. Empty for no namespace.
    fn source_owner<'a>(
        self,
        state: &'a State,
        request: &'a Request,
        new: &'a Intention,
    ) -> Result<&'a str, ApiError> {
        let (name, named, of_destination) =
            (&new.source.name, new.source.namespace.as_str(), new.destination.namespace.as_str());
        let owner = match name.as_str() {
            ANY => Some(""),
            same if same == new.destination.name => Some(of_destination),
            _ if hands_over(state, new) => None,
            other => state.mesh_owner(other),
        };
        match (owner, named) {
            (Some(owner), _) if named.is_empty() || named == owner => Ok(owner),
            (Some(_), _) => Err(ApiError::BadRequest(format!(
                "the source {name:?} cannot be held for {named:?}, because it is *, or a job or another intention has it"
            ))),
            (None, "") if !new.allows || !self.app.acls_enabled() => Ok(""),
            // Its source may still run outside Drover, and move into any namespace.
            (None, "") if new.meta.contains_key(FROM_CONSUL) => Ok(""),
            (None, "") if of_destination.is_empty() => Ok(namespace_of(state, request, name)),
            (None, "") => Ok(of_destination),
            (None, _) if state.has_namespace(named) => Ok(named),
            (None, _) => {
                Err(ApiError::BadRequest(format!("the source's namespace {named:?} does not exist")))
            }
        }
    }
}

/// True if `new` names another namespace for a source that only the allow holds which it replaces.
fn hands_over(state: &State, new: &Intention) -> bool {
    !new.source.namespace.is_empty()
        && state.only_holder(&new.source.name).is_some_and(|old| {
            old.allows
                && old.source.name == new.source.name
                && old.destination.name == new.destination.name
                && old.source.namespace != new.source.namespace
        })
}

/// A team means its own service with a free name, and a management token gives the name to the namespace that it names.
/// Empty for no namespace.
fn namespace_of<'a>(state: &'a State, request: &'a Request, destination: &str) -> &'a str {
    let rights = &request.caller.rights;
    let claims = destination != ANY && (request.namespace().is_some() || !rights.is_management());
    let claimed = Some(namespace_or_default(request.namespace()))
        .filter(|name| claims && state.namespace(name).is_some());
    let as_before = || {
        let mut awaiting =
            state.namespaces_awaiting(destination).filter(|_| claims && request.namespace().is_none());
        awaiting.find(|namespace| rights.namespace(namespace, &[Capability::WriteIntentions]))
    };
    state.mesh_owner(destination).or_else(as_before).or(claimed).unwrap_or_default()
}

fn may_write(request: &Request, namespace: &str) -> Result<(), ApiError> {
    if namespace.is_empty() {
        return request.caller.require(Right::Management);
    }
    let may = request.caller.rights.namespace(namespace, &[Capability::WriteIntentions]);
    crate::requests::caller::require(may, "write-intentions in the namespace of the destination")
}

fn check(new: &Intention) -> Result<(), ApiError> {
    if let Some(name) = [&new.source.name, &new.destination.name].into_iter().find(|name| !is_party(name)) {
        return Err(ApiError::BadRequest(format!(
            "{name:?} is neither the name of a service, in lower case, nor * alone"
        )));
    }
    if new.description.len() + new.meta.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>()
        > TEXT_MAX
    {
        return Err(ApiError::BadRequest(format!(
            "the description and the metadata have more than {TEXT_MAX} bytes"
        )));
    }
    Ok(())
}
