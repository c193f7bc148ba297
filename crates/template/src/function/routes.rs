//! `httpsRoutes`: the hosts that services ask for, with their backends. The servers answer also beside a real Consul.
//! `ingressFile` gives a whole file for Traefik, and only to the proxy of Drover's ingress.

use serde_json::json;

use super::Kind::Text;
use super::{Function, Outcome, RenderContext, function, string};
use crate::source::NodeQuery;
use crate::value::Value;

pub(super) const TABLE: &[Function] =
    &[function("httpsRoutes", &[Text], routes), function("ingressFile", &[Text], file)];

fn routes(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let answer = context.ask_servers(NodeQuery::Routes(string(given, 0)));
    let routes = context.or_wait("https.routes", answer);
    Ok(Value::from_json(&routes.unwrap_or_else(|| json!({"Routes": [], "Refusals": []}))))
}

fn file(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let answer = context.ask_servers(NodeQuery::Ingress(string(given, 0)));
    Ok(Value::from_json(&context.or_wait("ingress.file", answer).unwrap_or_else(|| json!(""))))
}
