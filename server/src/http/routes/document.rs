//! Hands the route table to the builder of the OpenAPI document, with each rule put into words.

use acl::Capability;
use api::openapi::Endpoint;

use super::{Verb, table};
use app::access::Rule;

pub fn openapi_document() -> serde_json::Value {
    let (mut endpoints, mut refused) = (Vec::new(), table::NOT_IMPLEMENTED.to_vec());
    for (section, rows) in table::SECTIONS {
        for row in *rows {
            let method = match row.verb {
                Verb::Get | Verb::Act => "get",
                Verb::Put => "put",
                Verb::Delete => "delete",
                Verb::Other if row.comment.is_empty() => continue,
                Verb::Other => {
                    refused.push((row.path, row.comment));
                    continue;
                }
            };
            let Some(operation) = &row.operation else { continue };
            // A socket is `Public` only until it is opened, so its comment names the rights.
            let in_comment = matches!(row.rule, Rule::Public) && row.comment.contains("Rights:");
            let rights = needs(&row.rule).filter(|_| !in_comment).map(|needs| format!("Needs {needs}."));
            endpoints.push(Endpoint {
                section,
                method,
                path: row.path,
                comment: row.comment,
                rights,
                refuses_with_500: row.refuses_with_500(),
                operation,
            });
        }
    }
    api::openapi::document(&endpoints, &refused)
}

/// What a rule requires, in the words of policies. `None` if the handler decides.
fn needs(rule: &Rule) -> Option<String> {
    Some(match rule {
        Rule::InHandler | Rule::Exec => return None,
        Rule::Public => "no token".to_owned(),
        Rule::Management => "a management token".to_owned(),
        Rule::Server => "a server's own identity or a management token".to_owned(),
        Rule::Cluster(scope, capability) => format!("`{}` in the `{}` block", capability.name(), scope.key()),
        Rule::Namespace(any) | Rule::NamespaceOrAll(any) => format!("{} in the namespace", one_of(any)),
        Rule::NamespaceInBody(any) => format!("{} in the namespace of each object in the body", one_of(any)),
        Rule::Services => "`read-job` in the namespace, or a workload identity".to_owned(),
        Rule::Alloc(any) => format!("{} in the allocation's namespace", one_of(any)),
        Rule::ReadEval => "`read-job` in the evaluation's namespace".to_owned(),
        Rule::ReadDeployment => "`read-job` in the deployment's namespace".to_owned(),
        Rule::ChangeDeployment(any) => format!("{} in the deployment's namespace", one_of(any)),
        Rule::Pool(capability) => format!("`{}` on the node pool", capability.name()),
        Rule::Variable(capability) => format!("`{}` on the variable's path", capability.name()),
        Rule::Both(first, second) => format!("{}, and {}", needs(first)?, needs(second)?),
        Rule::OrServer(rule) => format!("{}, or the identity of a server", needs(rule)?),
        Rule::OrAgent(rule) => {
            format!("{}, or the identity of a client agent that it concerns", needs(rule)?)
        }
    })
}

fn one_of(any: &[Capability]) -> String {
    let names: Vec<_> = any.iter().map(|capability| format!("`{}`", capability.name())).collect();
    match names.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} or {last}", others.join(", ")),
        _ => names.concat(),
    }
}
