//! Runs a route with ACLs on: applies its rule first, and ends what stays open when the caller loses the right to it.

mod refusal;

use std::sync::Arc;

use futures::StreamExt;
use tokio::sync::mpsc;

use super::{router, strangers};
use crate::http::HttpApp;
use crate::http::routes::{Access, Route};
use app::access::{Permit, Rule, Verdict};
use app::nodes::exec_stream::ExecStream;
use app::requests::caller::Denial;
use app::requests::error::ApiError;
use app::requests::message::{Body, Request, Response};

pub(crate) use refusal::{denied, log_hidden, log_refusal};

/// Answers a request if its route's rule allows it, and leaves its caller in the request.
pub(super) async fn answer(
    app: &Arc<HttpApp>,
    request: &mut Request,
    route: &Route,
) -> Result<Response, ApiError> {
    let (rule, subject) = (&route.row.rule, route.args.last());
    if let Rule::Public = rule {
        strangers::check_public(app, request).await?;
        return router::run(app, request, route).await.inspect_err(|error| log_refusal(request, error));
    }
    let reads = route.row.access == Access::Read;
    let mut response = loop {
        let verdict = app.access().authorize(request, rule, subject).await;
        match verdict.and_then(|verdict| may_send(request, rule).map(|()| verdict)) {
            Err(denial) => return refusal::answer(app, request, route, denial),
            Ok(Verdict::Hidden) => log_hidden(app, request, rule, subject),
            Ok(_) => {}
        }
        let answered = if reads && request.params.get("index").is_some() {
            tokio::select! {
                answered = route.answer(app, request) => answered,
                () = Box::pin(app.access().revoked(&request.caller)) => continue,
            }
        } else {
            router::run(app, request, route).await
        };
        // A read may have seen a newer state than the one that allowed it.
        if !reads || app.access().is_unchanged(&request.caller) {
            break answered.inspect_err(|error| log_refusal(request, error))?;
        }
    };
    response.body = match response.body {
        // A write may take away its caller's rights, and its answer must still arrive.
        Body::Stream(parts) if !route.row.changes() && response.status.is_success() => {
            let permit = Arc::new(Permit {
                app: app.shared(),
                request: request.clone(),
                rule,
                subject: subject.to_owned(),
            });
            let watched = permit.clone();
            let parts = parts.take_while(move |_| std::future::ready(permit.holds()));
            Body::Stream(parts.take_until(async move { watched.ended().await }).boxed())
        }
        body => body,
    };
    Ok(response)
}

/// A caller without rights may reach a handler that decodes the body first, unless the rule itself has found a right.
fn may_send(request: &Request, rule: &Rule) -> Result<(), Denial> {
    let is_refused = !strangers::is_small(request)
        && !matches!(rule, Rule::Cluster(..) | Rule::Pool(_) | Rule::Variable(_))
        && strangers::is_one(&request.caller);
    if is_refused { Err(Denial::Forbidden) } else { Ok(()) }
}

/// Closes both directions of an exec stream when its permit ends.
pub(crate) fn until_ended(permit: Permit, stream: ExecStream) -> ExecStream {
    let ExecStream { status, input: to_task, output: mut from_task } = stream;
    let ((input, mut from_caller), (to_caller, output)) = (mpsc::channel(1), mpsc::channel(1));
    runtime::task::spawn(async move {
        let sending = async {
            while let Some(message) = from_caller.recv().await {
                // A task that takes no more input may still have output.
                let _ = to_task.send(message).await;
            }
        };
        let receiving = async {
            while let Some(message) = from_task.recv().await
                && to_caller.send(message).await.is_ok()
            {}
        };
        tokio::select! {
            () = sending => {}
            () = receiving => {}
            () = permit.ended() => {}
        }
    });
    ExecStream { status, input, output }
}
