//! The tags that lists of services show, by which Traefik chooses the services that it reads.

use model::ServiceRegistration;
use model::mesh::Entrance;
use state::State;

pub const TRAEFIK_PREFIX: &str = "traefik.";

/// A sidecar has its service's tags, and Traefik needs them there when it calls through the mesh. But if it took the
/// sidecar for a service of its own, it would find each router twice and drop it.
pub fn listed_tags<'a>(
    state: &State,
    registration: &'a ServiceRegistration,
) -> impl Iterator<Item = &'a str> + use<'a> {
    let tags = &registration.tags;
    let is_hidden = match registration.entrance() {
        Some((_, Entrance::Sidecar { service_id, .. }))
            if tags.iter().any(|tag| tag.starts_with(TRAEFIK_PREFIX)) =>
        {
            state
                .services_of_alloc(registration.alloc_id)
                .any(|service| service.id == *service_id && service.tags == *tags)
        }
        _ => false,
    };
    let shown =
        tags.iter().map(String::as_str).filter(move |tag| !(is_hidden && tag.starts_with(TRAEFIK_PREFIX)));
    shown.chain(is_hidden.then_some("traefik.enable=false"))
}
