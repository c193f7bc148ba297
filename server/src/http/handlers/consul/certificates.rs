//! Consul's reads of the mesh's roots and leaves.

use catalog::Query;
use state::Table;
use tokio::time::Instant;

use crate::http::HttpApp;
use app::requests::caller::{Identity, require};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};
use app::services::mesh::leaves::{Holder, acting_namespace};

/// The leaf of `name`, or the roots, which every caller may read.
pub(super) async fn read(
    app: &HttpApp,
    request: &Request,
    name: Option<&str>,
    query: &Query,
) -> Result<Response, ApiError> {
    let (caller, deadline) = (&request.caller, Instant::now() + query.wait);
    let (index, namespace) = loop {
        let state = app.state();
        let alloc =
            if let Identity::Task { alloc, .. } = &caller.identity { state.alloc(*alloc) } else { None };
        let acting = |name| acting_namespace(&state, &caller.rights, alloc.map(|alloc| &**alloc), name);
        let namespace = name.map_or(Some(""), acting).map(str::to_owned);
        require(namespace.is_some(), "mesh-certificate in the namespace that has the service")?;
        let (index, seen) = (app.mesh().certificate_index(&state, name.unwrap_or_default()), state.index());
        if index != query.index || Instant::now() >= deadline {
            break (index, namespace.unwrap_or_default());
        }
        drop(state);
        app.tables.changed(&[Table::Mesh], seen, deadline).await;
    };
    let answer = match name {
        None => app.mesh().roots().await?,
        Some(name) => {
            let node = super::local_node(app, request).and_then(|id| app.state().node(id).cloned());
            let datacenter = node.as_ref().map_or("dc1", |node| &node.datacenter);
            app.mesh()
                .leaf(name, &namespace, datacenter, Holder::Named(&(caller.name() + caller.accessor_id())))
                .await?
        }
    };
    Ok(super::respond(request, index, |encoder| encoder.write(&answer)))
}
