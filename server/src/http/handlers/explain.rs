//! Handlers for `explain`, `attention` and `whatif`.

mod job;

use std::collections::BTreeMap;
use std::sync::Arc;

use acl::Right;
use api::evaluations::Score;
use api::explain::{EvaluatedGroup, EvaluationExplanation, Placement};
use api::whatif::WhatIfRequest;
use model::id::EvalId;
use model::metric::NodeScore;
use model::{Allocation, Evaluation};
use state::{State, Table};

use super::jobs::key;
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::lookup;
use app::requests::answer_memory::{Account, LazyJson};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 12] = [
    Table::Mesh,
    Table::Conditions,
    Table::Services,
    Table::Jobs,
    Table::JobSummaries,
    Table::Allocs,
    Table::Evals,
    Table::Nodes,
    Table::Deployments,
    Table::Volumes,
    Table::Namespaces,
    Table::Configurations,
];

pub(crate) async fn job(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &TABLES, |state, options| match state.job(&key(options, id)) {
        Some(job) => {
            let (app, state, job) = (app.clone(), Arc::new(state.clone()), job.clone());
            Found::later(move |account| job::explanation(&app, &state, &job, account))
        }
        None => Found::missing("job not found"),
    })
    .await
}

pub(crate) async fn evaluation(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    let id = EvalId(lookup::id(id, "failed to lookup eval: eval")?);
    blocking::read(app, request, &TABLES, |state, _| {
        match state.eval(id).filter(|eval| request.allows(&eval.namespace)) {
            Some(eval) => {
                let (state, eval) = (Arc::new(state.clone()), eval.clone());
                Found::later(move |account| of_eval(&state, &eval, account))
            }
            None => Found::missing(
                "eval not found: of each job only the last evaluations are kept, and this one is gone",
            ),
        }
    })
    .await
}

pub(crate) async fn attention(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let namespace = request.namespace().filter(|name| !name.is_empty()).unwrap_or("*").to_owned();
    let (listing, rights) = (app.clone(), request.caller.rights.clone());
    // This reads every job, so keep it off the request threads.
    let turn = app.long_work.turn(&request.caller.team()).await;
    let list = turn.run(move || listing.attention().for_reader(&rights, &namespace)).await?;
    Ok(request.respond(&list))
}

pub(crate) async fn hosts(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let namespace = request.namespace().filter(|name| !name.is_empty()).unwrap_or("*").to_owned();
    let (listing, rights) = (app.clone(), request.caller.rights.clone());
    // An empty list would say that the caller's namespaces have no host.
    let reads = |name: &str| rights.namespace(name, &[acl::Capability::ReadJob]);
    if namespace != "*" || !app.state().namespaces("").any(|one| reads(&one.name)) {
        request.caller.require(Right::In(&namespace, &[acl::Capability::ReadJob]))?;
    }
    let turn = app.long_work.turn(&request.caller.team()).await;
    let hosts = turn.run(move || listing.ingress().hosts(&listing.state(), &rights, &namespace)).await?;
    Ok(request.respond(&hosts))
}

pub(crate) async fn proceed(app: &HttpApp, request: &Request, job: &str) -> Result<Response, ApiError> {
    Ok(request.respond(&app.jobs().proceed(super::job_actions::key_of(request, job)).await?))
}

pub(crate) async fn acknowledge(app: &HttpApp, request: &Request, job: &str) -> Result<Response, ApiError> {
    let kinds = app.attention().acknowledge(super::job_actions::key_of(request, job)).await?;
    let kinds = kinds.iter().map(|kind| kind.as_str().to_owned()).collect();
    Ok(request.respond(&api::attention::Acknowledged { kinds }))
}

/// Reports what would move and what would not fit after a hypothetical change.
pub(crate) async fn what_if(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: WhatIfRequest = api::json::from_slice(&request.body)?;
    if let Some(job) = &body.job {
        request.caller.require(Right::In(
            namespace_or_default(job.namespace.as_deref()),
            &[acl::Capability::ReadJob],
        ))?;
    }
    let (simulating, team, cancel) = (app.clone(), request.caller.team(), gotext::budget::Cancel::default());
    let _ends_the_simulation = cancel.on_drop();
    // A simulation may run thousands of evaluations, so keep it off the request threads.
    let turn = app.long_work.turn(&request.caller.team()).await;
    let mut answered = turn.run(move || simulating.jobs().what_if(&team, body, &cancel)).await?;
    // Without these counts, a token that reads no job would be told that everything has room.
    let hidden = answered.moves.extract_if(.., |moved| !request.allows(&moved.namespace));
    answered.hidden_moves = hidden.count() as u64;
    let hidden = answered.unplaced.extract_if(.., |group| !request.allows(&group.namespace));
    answered.hidden_unplaced = hidden.map(|group| group.count).sum();
    Ok(request.respond(&answered).with_header("x-nomad-index", answered.index))
}

fn score(score: &NodeScore) -> Score {
    Score { node_id: score.node_id.clone(), norm_score: score.norm_score, scores: score.scores.clone() }
}

/// The member that [`placements`] fills.
const NO_PLACEMENTS: &str = r#""Placements":[]"#;

fn placements(state: &Arc<State>, allocs: Vec<Arc<Allocation>>) -> LazyJson {
    let state = state.clone();
    LazyJson::list(allocs, move |alloc, account| account.part(&placement(&state, alloc)))
}

fn by_group<'a>(
    allocs: impl Iterator<Item = &'a Arc<Allocation>>,
) -> BTreeMap<&'a str, Vec<Arc<Allocation>>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for alloc in allocs {
        groups.entry(alloc.task_group.as_str()).or_default().push(alloc.clone());
    }
    groups
}

/// Explains an allocation's placement. Details need its evaluation, which may have been collected.
fn placement(state: &State, alloc: &Allocation) -> Placement {
    let eval = state.eval(alloc.eval_id);
    let seen = eval
        .filter(|eval| eval.has_placed(alloc))
        .and_then(|eval| eval.placed_metrics.get(&alloc.task_group));
    let node = alloc.node_id.text();
    let found = seen.and_then(|metric| metric.scores.iter().find(|score| score.node_id == node));
    let why = match (eval, seen, found) {
        (Some(eval), ..) if !eval.has_placed(alloc) => {
            "it has stayed there through an update in place".to_owned()
        }
        (None, ..) => "the evaluation that placed it is no longer kept".to_owned(),
        (Some(_), None, _) => "the evaluation that placed it kept no scores".to_owned(),
        (Some(_), Some(metric), Some(score)) => {
            let best = metric.scores.first().is_some_and(|first| first.node_id == node);
            let evaluated_nodes = metric.nodes_evaluated;
            let left = evaluated_nodes.saturating_sub(metric.nodes_filtered + metric.nodes_exhausted);
            let rank = match (evaluated_nodes, left, best) {
                (1, ..) => "the only node that was evaluated".to_owned(),
                (_, 0 | 1, _) => format!("the only feasible node of {evaluated_nodes}"),
                (_, left, true) => format!("the best of {left} nodes"),
                (_, left, false) => format!("one of the best of {left} nodes"),
            };
            format!("{rank}, with a score of {:.3}", score.norm_score)
        }
        (Some(_), Some(metric), None) => format!(
            "one of {} evaluated nodes; the first allocation of its group went elsewhere",
            metric.nodes_evaluated
        ),
    };
    Placement {
        eval_id: alloc.eval_id.text(),
        id: alloc.id.text(),
        name: alloc.name.clone(),
        node_id: node,
        node_name: alloc.node_name.clone(),
        score: found.map(score),
        why,
    }
}

fn of_eval(state: &Arc<State>, eval: &Arc<Evaluation>, account: &Account) -> Result<LazyJson, ApiError> {
    let mut allocs = by_group(state.allocs_of_eval(eval.id));
    for (name, _) in eval.plan_annotations.iter().flatten() {
        allocs.entry(name).or_default();
    }
    let groups = allocs.into_iter().map(|(name, allocs)| (name.to_owned(), placements(state, allocs)));
    let evaluation = eval.clone();
    let groups = LazyJson::items(groups.collect(), move |(name, placements), account| {
        let rest = account.encode(&evaluated_group(&evaluation, name))?;
        let group = LazyJson::filled(rest, [(NO_PLACEMENTS, placements.clone())])?;
        Ok(LazyJson::sequence([account.part(name)?, ":".into(), group]))
    });
    let groups = LazyJson::sequence(["{".into(), groups, "}".into()]);
    LazyJson::filled(account.encode(&without_groups(eval))?, [(r#""Groups":{}"#, groups)])
}

fn evaluated_group(eval: &Evaluation, name: &str) -> EvaluatedGroup {
    let Some(updates) = eval.plan_annotations.as_ref().and_then(|all| all.get(name)) else {
        return EvaluatedGroup::default();
    };
    EvaluatedGroup {
        failed: eval.failed_tg_allocs.get(name).map(|metric| (&**metric).into()),
        placed: eval.placed_metrics.get(name).map(|metric| (&**metric).into()),
        queued: eval.queued_allocations.get(name).copied().unwrap_or(0),
        updates: Some(updates.into()),
        placements: Vec::new(),
    }
}

fn without_groups(eval: &Evaluation) -> EvaluationExplanation {
    EvaluationExplanation {
        groups: BTreeMap::new(),
        id: eval.id.text(),
        job_id: eval.job_id.clone(),
        namespace: eval.namespace.clone(),
        snapshot_index: eval.snapshot_index,
        status: eval.status.as_str().to_owned(),
        status_description: eval.status_description.clone(),
        triggered_by: eval.triggered_by.as_str().to_owned(),
    }
}
