//! `volume claim list` and `volume claim delete`: the claims that bind allocations to their data.

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::{Whole, path_segment};
use crate::{find, flags, output};
use api::volumes::VolumeClaim;
use serde_json::Value;

const LIST: &str = "/v1/volumes/claims";

flags! {
    #[derive(Debug)]
    struct ClaimList {
        general: General,
        /// Only the claims of this job
        job: Option<String> = value("id"),
        /// Only the claims of groups with this name
        group: Option<String> = value("name"),
        /// Only the claims on volumes with this name
        volume_name: Option<String> = value("name"),
        /// Display full identifiers
        verbose: bool,
        format: Format,
        /// ID or prefix.
        claim: Option<String> = argument(),
    }
}

flags! {
    #[derive(Debug)]
    struct ClaimDelete {
        general: General,
        /// Do not ask for confirmation
        y: bool,
        /// ID or prefix.
        claim: String = argument(),
    }
}

pub(super) fn command() -> Command {
    let list = Command::new("list", "List the claims that bind allocations to their data", list)
        .usage("[options] [<claim id>]")
        .example("-job=db")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <claim_id>"));
    let delete = Command::new("delete", "Let an allocation go on without its data", delete)
        .usage("[options] <claim id>")
        .note("The allocation's next replacement may start on an empty volume or disk, and one that waits goes on at once. This \
             holds for all that it writes. It deletes no file of a volume.")
        .example("7c1e40b2")
        .arity(Arity::one("<claim_id>"));
    Command::group(
        "claim",
        "Interact with the claims that bind allocations to their data",
        vec![list, delete],
    )
}

async fn list(args: &ClaimList, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let given = [("job_id", &args.job), ("task_group", &args.group), ("volume_name", &args.volume_name)];
    let query: Vec<_> = given.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
    let listed = client(&args.general)?.get::<Option<Vec<Whole<VolumeClaim>>>>(LIST, &query).await;
    let (claims, _) =
        listed.map_err(|e| Failure::because("Error listing task group host volume claims", &e))?;
    let mut claims = claims.unwrap_or_default();
    claims.retain(|claim| claim.id.starts_with(args.claim.as_deref().unwrap_or_default()));
    if let Some(raw) = &raw {
        return print_raw(console, raw, &claims);
    }
    let mut rows = vec![["ID", "Namespace", "Job ID", "Volume ID", "Volume Name"]];
    for claim in &claims {
        let [id, volume] = [&claim.id, &claim.volume_id].map(|id| output::id(id, args.verbose));
        rows.push([id, &claim.namespace, &claim.job_id, volume, &claim.volume_name]);
    }
    console.line(if claims.is_empty() {
        "No task group host volume claims found".to_owned()
    } else {
        output::list(&rows)
    });
    Ok(0)
}

async fn delete(args: &ClaimDelete, console: Console) -> Result<u8, Failure> {
    let mut client = client(&args.general)?;
    // A token that may not list the claims can still give the whole ID.
    let (claims, _) = client.get_typed::<Vec<VolumeClaim>>(LIST, &[]).await.unwrap_or_default();
    let id = find::whole_id(&args.claim, claims.iter().map(|claim| claim.id.clone()).collect(), "claims")?;
    if let Some(claim) = claims.iter().find(|claim| claim.id == id) {
        client = client.in_namespace(&claim.namespace);
        if !args.y {
            let VolumeClaim { job_id, task_group_name, volume_name, alloc_id, .. } = claim;
            console.line(format!(
                "Group {task_group_name:?} of job {job_id:?} may then start without the files that allocation \
                 {alloc_id:.8} has in {volume_name:?}."
            ));
        }
    }
    let question = format!("Are you sure you want to delete task group host volume claim {id:?}?");
    if !args.y && !console.confirm(&question, "Cancelling claim deletion")? {
        return Ok(0);
    }
    let deleted = client.delete::<Value>(&format!("/v1/volumes/claim/{}", path_segment(&id)), &[]).await;
    deleted.map_err(|e| Failure::because("Error deleting claim", &e))?;
    console.line(format!("Task group host volume claim {id} successfully deleted"));
    Ok(0)
}
