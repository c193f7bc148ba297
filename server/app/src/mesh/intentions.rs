//! Checks and commits a change of intentions. The namespace of the destination decides who may make it.

use std::collections::BTreeSet;
use std::sync::Arc;

use acl::{Capability, Right};
use model::mesh::{ANY, INTENTIONS_MAX, Intention, is_name};
use state::{Operation, State};

use crate::Mesh;
use crate::error::ApiError;
use crate::jobs::namespace_or_default;
use crate::message::Request;

/// The sources of one destination. Each change sends them all to each of its proxies.
const SOURCES_MAX: usize = 1_000;
/// Bytes of a description and the metadata together.
const TEXT_MAX: usize = 4 << 10;

/// What one request does.
#[derive(Default)]
pub struct Change {
    pub remove: Vec<Arc<Intention>>,
    /// None may have the names of one that stays.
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
        let Change { remove, mut put } = decide(&state)?;
        for old in &remove {
            may_write(request, &old.destination.namespace)?;
        }
        let names = |one: &Intention| (one.source.name.clone(), one.destination.name.clone());
        let (remove, mut seen) = (Vec::from_iter(remove.iter().map(|old| names(old))), BTreeSet::new());
        check_counts(&state, &remove, &put)?;
        for new in &mut put {
            check(new)?;
            new.destination.namespace = namespace_of(&state, request, &new.destination.name).to_owned();
            may_write(request, &new.destination.namespace)?;
            let pair = names(new);
            if (state.intention(&pair.0, &pair.1).is_some() && !remove.contains(&pair))
                || !seen.insert(pair.clone())
            {
                return Err(ApiError::BadRequest(format!(
                    "duplicate intention found: {} => {}",
                    pair.0, pair.1
                )));
            }
        }
        self.app.operate(Operation::ChangeIntentions { remove, put }).await.map(drop)
    }
}

/// A team that writes the first intention for a free name takes that name, and a management token gives it to the
/// namespace that it names. Empty for no namespace.
fn namespace_of<'a>(state: &'a State, request: &'a Request, destination: &str) -> &'a str {
    let claims =
        destination != ANY && (request.namespace().is_some() || !request.caller.rights.is_management());
    let claimed = Some(namespace_or_default(request.namespace()))
        .filter(|name| claims && state.namespace(name).is_some());
    state.mesh_owner(destination).or(claimed).unwrap_or_default()
}

fn may_write(request: &Request, namespace: &str) -> Result<(), ApiError> {
    if namespace.is_empty() {
        return request.caller.require(Right::Management);
    }
    let may = request.caller.rights.namespace(namespace, &[Capability::WriteIntentions]);
    crate::access::require(may, "write-intentions in the namespace of the destination")
}

fn check(new: &Intention) -> Result<(), ApiError> {
    let is_valid = |name: &str| name == ANY || (is_name(name) && !name.contains(char::is_uppercase));
    if let Some(name) = [&new.source.name, &new.destination.name].into_iter().find(|name| !is_valid(name)) {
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

/// All of `put` have one destination.
fn check_counts(state: &State, remove: &[(String, String)], put: &[Intention]) -> Result<(), ApiError> {
    let Some(name) = put.first().map(|first| &first.destination.name) else { return Ok(()) };
    let leaving = remove.iter().filter(|(_, destination)| destination == name).count();
    if state.intentions_to(name).count() + put.len() > SOURCES_MAX + leaving
        || state.intentions().count() + put.len() > INTENTIONS_MAX + remove.len()
    {
        return Err(ApiError::BadRequest(format!(
            "the limits are {SOURCES_MAX} intentions for a destination, and {INTENTIONS_MAX} in all"
        )));
    }
    Ok(())
}
