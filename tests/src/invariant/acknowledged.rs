//! `Durability`: every server has every acknowledged job.

use std::collections::{BTreeMap, BTreeSet};

use eventually::{TIMEOUT, within};

use super::{Promise, Verdict};
use crate::workload::{Record, Wanted, once};

const PER_PAGE: usize = 5_000;

/// Reads the jobs with this prefix, and whether each is stopped, consistently from one server. Paginates, because there
/// may be hundreds of thousands.
///
/// # Errors
/// When the server does not answer in time.
pub async fn stored(address: &str, prefix: &str) -> anyhow::Result<BTreeMap<String, bool>> {
    let client = reqwest::Client::builder().timeout(TIMEOUT).build()?;
    let mut jobs = BTreeMap::new();
    let mut token = String::new();
    loop {
        let url = format!("{address}/v1/jobs?prefix={prefix}&per_page={PER_PAGE}&next_token={token}");
        // A server that has just started catches up first.
        let (page, next) = within(TIMEOUT, &url, || page(&client, &url)).await?;
        jobs.extend(page);
        match next {
            Some(next) => token = next,
            None => return Ok(jobs),
        }
    }
}

type Page = (Vec<(String, bool)>, Option<String>);

async fn page(client: &reqwest::Client, url: &str) -> anyhow::Result<Page> {
    let answer = client.get(url).send().await?.error_for_status()?;
    let next = answer.headers().get("x-nomad-nexttoken");
    let next = next.map(|token| token.to_str().map(str::to_owned)).transpose()?;
    let stubs: Vec<serde_json::Value> = answer.json().await?;
    let job = |stub: &serde_json::Value| {
        Some((stub["ID"].as_str()?.to_owned(), stub["Stop"].as_bool().unwrap_or(false)))
    };
    Ok((stubs.iter().filter_map(job).collect(), next))
}

/// Compares what was acknowledged with what each server has. Returns the number of jobs that some server has lost.
///
/// # Errors
/// When a server does not answer in time.
pub async fn check(verdict: &Verdict, addresses: &[String], record: &Record) -> anyhow::Result<usize> {
    verdict.checked(Promise::Durability, record.read_back);
    for missing in &record.missing {
        verdict.broken(Promise::Durability, format!("a read did not show what was acknowledged: {missing}"));
    }
    let mut lost = BTreeSet::new();
    for address in addresses {
        let stored = stored(address, once::PREFIX).await?;
        for (id, wanted) in &record.once {
            let found = stored.get(id);
            let holds = match wanted {
                Wanted::Running(_) => found == Some(&false),
                Wanted::Stopped => found == Some(&true),
                Wanted::Unknown => found.is_some(),
            };
            verdict.expect(Promise::Durability, holds, || {
                format!("{id} was acknowledged as {wanted:?}, {address} has it stopped: {found:?}")
            });
            lost.extend((!holds).then_some(id));
        }
    }
    Ok(lost.len())
}
