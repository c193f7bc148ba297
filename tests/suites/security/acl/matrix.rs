//! Every route of the OpenAPI document, for callers who must get nothing and for one who must pass.

use serde_json::json;

use super::{CLIENT, World, tasks};

/// Routes that need no right, by prefix. They must still show nothing of the job.
const OPEN: &str = "/.well-known /ui /v1/status /v1/regions /v1/openapi /v1/agent/health /v1/operator/license \
    /v1/operator/utilization /v1/acl/bootstrap /v1/acl/login /v1/acl/oidc /v1/acl/auth-methods /v1/acl/token/self \
    /v1/acl/token/onetime /v1/acl/policy/self /v1/acl/policies /v1/acl/roles /v1/search";
/// Like [`OPEN`], but not the routes below it.
const OPEN_ITSELF: &str = "/v1/cluster/ca";
/// Routes that no policy opens, by prefix.
const MANAGEMENT: &str = "/v1/acl /v1/namespace /v1/evaluations /v1/operator/raft /v1/operator/snapshot /v1/system \
    /v1/client/call /v1/client/repair /v1/client/volume /v1/client/allocation/{alloc}/snapshot /v1/cluster/ca/rotate \
    /v1/operator/notifications";
/// Routes that only reject requests, or need a WebSocket (see `streams.rs`), by suffix.
const REJECTING: &str = "/{what} /exec /action /client/allocation/{alloc} /agent/servers";
/// What a refusal may say.
const REFUSALS: [&str; 5] =
    ["Permission denied", "not found", "Unknown allocation", "ACL token expired", "Server only endpoint"];
const EVERYTHING: &str = r#"
    namespace "default" {
      policy = "write" capabilities = ["host-volume-write"]
      variables { path "*" { capabilities = ["read", "write", "destroy"] } }
    }
    node { policy = "write" } agent { policy = "write" } operator { policy = "write" } quota { policy = "write" }
    plugin { policy = "read" } node_pool "*" { policy = "write" } sentinel { policy = "write" }"#;
const NO_ID: &str = "00000000-0000-0000-0000-000000000001";

/// Values for the parameters of paths. Others get the value of `job`.
type Names = Vec<(&'static str, String)>;

pub(super) async fn outsiders_learn_nothing(world: &World) {
    let prefix_clash = tasks::running(&world.cluster, "pay", |_| true).await;
    let other = world.holder("other", r#"namespace "default-2" { policy = "write" }"#, "").await;
    let deny = world
        .holder("deny", r#"namespace "*" { policy = "write" } namespace "default" { policy = "deny" }"#, "")
        .await;
    let callers = [
        ("no token", 0, String::new(), "default"),
        ("no token at a client agent", CLIENT, String::new(), "default"),
        ("other namespace", 1, other.clone(), "default"),
        ("other namespace at a client agent, asking for all", CLIENT, other, "*"),
        ("expired", 2, world.holder("expired", EVERYTHING, "1ms").await, "default"),
        ("deny", 0, deny, "default"),
        (
            "a task without a policy, of a job with a similar id",
            1,
            tasks::identity(world, &prefix_clash, "nomad_token"),
            "default",
        ),
    ];
    let real = names(world).await;
    let unknown: Names = real
        .iter()
        .map(|(key, name)| {
            (*key, if name.len() == 36 { NO_ID.to_owned() } else { name.replace("payroll", "unheard") })
        })
        .collect();
    let mut faults = Vec::new();
    for route @ (method, path) in &routes(world).await {
        let fault = async |(who, agent, token, namespace): &(&str, usize, String, &str)| {
            // Metrics refuse no caller, and as in Nomad every task reads services.
            // Consul's read API has many paths behind one row, and a test of its own in the suite of cli.
            if path == "/v1/metrics"
                || path.starts_with("/v1/consul")
                || method == "GET" && path.starts_with("/v1/service") && token.contains('.')
            {
                return None;
            }
            let (found, missing) = tokio::join!(
                send(world, *agent, token, route, namespace, &real),
                send(world, *agent, token, route, namespace, &unknown)
            );
            let as_unknown = real
                .iter()
                .zip(&unknown)
                .fold(found.1.clone(), |text, (real, unknown)| text.replace(&real.1, &unknown.1));
            let is_open = OPEN.split(' ').any(|open| path.starts_with(open)) || path == OPEN_ITSELF;
            let is_empty = method == "GET" && ["[]", "null", ""].contains(&found.1.as_str());
            // The namespace `*` holds no object, so the rights in another one may get as far as the handler.
            let refused =
                is_refusal(&found) || is_empty || is_open || is_rejecting(path) || *namespace == "*";
            let shows = found.0 == 200 && found.1.contains("payroll") && !missing.1.contains("unheard");
            (!refused || shows || !is_open && (found.0, as_unknown) != missing)
                .then(|| format!("{method} {path}, {who}: {found:?}, and if unknown {missing:?}"))
        };
        faults.extend(futures::future::join_all(callers.iter().map(&fault)).await.into_iter().flatten());
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

/// Changes and deletes what the other checks need, so it runs late.
pub(super) async fn insiders_pass(world: &World) {
    let (insider, names, mut faults) =
        (world.holder("insider", EVERYTHING, "").await, names(world).await, Vec::new());
    let mut routes = routes(world).await;
    // An allocation that an earlier route has stopped is unknown after a collection. So its own collection is asked for
    // while it still runs, and the others come last.
    routes.sort_by_key(|(_, path)| (!path.ends_with("{alloc}/gc"), path.ends_with("/gc")));
    for route @ (method, path) in routes.iter().filter(|(_, path)| !is_rejecting(path)) {
        let mut answer = send(world, CLIENT, &insider, route, "default", &names).await;
        if answer.0 == 403 && MANAGEMENT.split(' ').any(|prefix| path.starts_with(prefix)) {
            answer = send(world, CLIENT, &world.root, route, "default", &names).await;
        }
        let by_id = ["{alloc}", "{eval}", "{deployment}"].iter().any(|id| path.contains(id));
        if answer.1.contains(REFUSALS[0]) || by_id && is_refusal(&answer) {
            faults.push(format!("{method} {path}: {answer:?}"));
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

fn is_refusal((_, body): &(u16, String)) -> bool {
    body.len() < 200 && REFUSALS.iter().any(|text| body.contains(text))
}

fn is_rejecting(path: &str) -> bool {
    REJECTING.split(' ').any(|end| path.ends_with(end))
}

/// Methods and paths, those that remove something last.
async fn routes(world: &World) -> Vec<(String, String)> {
    let document = world.cluster.get(0, "/v1/openapi.json").await.unwrap();
    let mut routes = Vec::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        let methods = ["get", "post", "delete"].into_iter().filter(|method| methods.get(method).is_some());
        routes.extend(methods.map(|method| (method.to_uppercase(), path.clone())));
    }
    assert!(routes.len() > 170);
    routes.sort_by_key(|(method, path)| {
        (
            ["/stop", "/system/gc", "/purge"].iter().position(|end| path.ends_with(end)),
            method == "DELETE",
            method != "GET",
        )
    });
    routes
}

async fn names(world: &World) -> Names {
    let deployment = world.cluster.get(0, "/v1/job/payroll/deployment").await.unwrap();
    let scaling = world.cluster.get(0, "/v1/scaling/policies?job=payroll").await.unwrap();
    let names = [
        ("job", "payroll"),
        ("deployment", deployment["ID"].as_str().unwrap()),
        ("node", world.id("NodeID")),
        ("alloc", world.id("ID")),
        ("eval", world.id("EvalID")),
        ("policy", scaling[0]["ID"].as_str().unwrap()),
        ("variable", "nomad/jobs/payroll"),
        ("what", "ls"),
        ("namespace", "default"),
    ];
    names.map(|(key, name)| (key, name.to_owned())).into()
}

/// One query and one body serve all routes, because each ignores what it does not know.
async fn send(
    world: &World,
    agent: usize,
    token: &str,
    (method, path): &(String, String),
    namespace: &str,
    names: &Names,
) -> (u16, String) {
    let name = |key: &str| names.iter().find(|(known, _)| *known == key).unwrap_or(&names[0]).1.as_str();
    let filled: Vec<_> = path
        .split('/')
        .map(|part| if part.starts_with('{') { name(part.trim_matches(['{', '}'])) } else { part })
        .collect();
    let query = match path.as_str() {
        "/v1/agent/join" => format!("address={}", world.cluster.rpc_listens(0)),
        "/v1/client/fs/logs/{alloc}" => "task=main&type=stdout".to_owned(),
        _ => format!("topic=Job&version=0&node_id={}", name("node")),
    };
    let job = name("job");
    let body = json!({
        "Job": tasks::job(job, "x")["Job"], "JobID": job, "Jobs": [{ "ID": job, "Namespace": "default" }], "Name": job,
        "DeploymentID": name("deployment"), "HealthyAllocationIDs": [name("alloc")], "Items": { "k": "v" },
        "Volume": { "Name": "v", "Namespace": "default" }, "Context": "all", "Text": "pay", "Signal": "SIGCONT",
    });
    let line = format!("{method} {}?namespace={namespace}&{query}", filled.join("/"));
    let answer =
        world.open(agent, token, &line, &if method == "GET" { json!({}) } else { body }).await.unwrap();
    let endless =
        (path.ends_with("/stream") || path.ends_with("/monitor")) && answer.content_length().is_none();
    (
        answer.status().as_u16(),
        if endless { "a stream about payroll".to_owned() } else { answer.text().await.unwrap() },
    )
}
