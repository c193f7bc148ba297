//! `quota`: interact with quotas.

mod apply;
mod delete;
mod init;
mod inspect;
mod list;
mod status;

use crate::console::Failure;
use crate::definition::Command;
use crate::http::{ApiClient, path_segment};
use crate::{find, view};
use api::quotas::{QuotaSpec, QuotaUsage};

const FIND_ERROR: &str = "Error retrieving quota";

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        status::command(),
        inspect::command(),
        delete::command(),
        apply::command(),
        init::command(),
    ];
    Command::group("quota", "Interact with quotas", subcommands)
}

/// Finds the quota with this prefix, and its usage. An exact match wins.
pub(super) async fn find(client: &ApiClient, prefix: &str) -> Result<(QuotaSpec, QuotaUsage), Failure> {
    let failed = |error| Failure::because(FIND_ERROR, &error);
    let (mut all, _) =
        client.get_typed::<Vec<QuotaSpec>>("/v1/quotas", &[("prefix", prefix)]).await.map_err(failed)?;
    let quota = match find::exact_or_only(&all, |quota| quota.name == prefix) {
        Some(at) => all.swap_remove(at),
        None if all.is_empty() => {
            return Err(Failure::new(format!("{FIND_ERROR}: Quota {prefix:?} matched no quotas")));
        }
        None => {
            return Err(Failure::new(format!(
                "Prefix matched multiple quotas\n\n{}",
                crate::find::first_rows(&view::quota::list(&all))
            )));
        }
    };
    let path = format!("/v1/quota/usage/{}", path_segment(&quota.name));
    Ok((quota, client.get_typed(&path, &[]).await.map_err(failed)?.0))
}
