//! Asks the nodes of a job whether a change is still on its way to a rolling template.

use std::collections::BTreeSet;

use api::allocations::AllocStub;
use api::client::AllocTemplates;
use futures::future::join_all;
use model::shell::drover;
use model::{ClientStatus, DesiredStatus, ErrorCode};

use crate::console::Failure;
use crate::http::{ApiClient, HttpError, path_segment};
use crate::output::{self, visible};

const AT_ONCE: usize = 16;

#[derive(Default)]
pub(super) struct Nodes {
    /// The allocations that have every change from before this command began.
    current: BTreeSet<String>,
}

impl Nodes {
    /// Leaves sentences in `waits` unless all allocations are current. Fails if one cannot become so.
    pub(super) async fn ask(
        &mut self,
        client: &ApiClient,
        job: &str,
        waits: &mut Vec<String>,
    ) -> Result<(), Failure> {
        let (mut allocs, _) = client
            .get_typed::<Vec<AllocStub>>(&format!("/v1/job/{}/allocations", path_segment(job)), &[])
            .await
            .map_err(|error| Failure::because("Error querying job allocations", &error))?;
        allocs.retain(|alloc| {
            alloc.client_status == ClientStatus::Running
                && alloc.desired_status == DesiredStatus::Run
                && !self.current.contains(&alloc.id)
        });
        let client = client.patient(false);
        for some in allocs.chunks(AT_ONCE) {
            let open = some.iter().map(|alloc| {
                format!(
                    "The node of {} has not confirmed that its templates are current.",
                    visible(&alloc.name)
                )
            });
            *waits = open.collect();
            let answers = join_all(some.iter().map(|alloc| templates_of(&client, &alloc.id))).await;
            for (alloc, templates) in some.iter().zip(&answers).filter(|(_, templates)| !templates.pending) {
                if templates.lacks_data {
                    return Err(Failure::new(format!(
                        "A template of {} cannot be rendered with the present data, so its task runs on with the former \
                         values. Within ten seconds, `{}` says what is missing.",
                        visible(&alloc.name),
                        drover("alloc status")
                            .namespace(&alloc.namespace)
                            .argument(output::id(&alloc.id, false))
                    )));
                }
                self.current.insert(alloc.id.clone());
            }
            if answers.iter().any(|templates| templates.pending) {
                return Ok(());
            }
        }
        waits.clear();
        Ok(())
    }
}

pub(super) async fn templates_of(client: &ApiClient, alloc: &str) -> AllocTemplates {
    let path = format!("/v1/client/allocation/{}/templates", path_segment(alloc));
    let pending = match client.get_typed::<AllocTemplates>(&path, &[]).await {
        Ok((templates, _)) => return templates,
        // The node may have collected the allocation.
        Err(HttpError::Status { code: 404 | 501, kind, .. }) => kind == ErrorCode::NoPathToNode,
        Err(_) => true,
    };
    AllocTemplates { pending, lacks_data: false }
}
