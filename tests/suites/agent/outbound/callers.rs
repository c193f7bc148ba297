//! The table of callers: how an agent comes to make each call, where it reports a failure, and what the call may do.

use serde_json::{Value, json};

use crate::setups::agent::{Agent, eventually, job};

pub(super) struct Caller {
    pub(super) name: &'static str,
    /// The agent's configuration for calls to a URL.
    pub(super) config: fn(&str) -> String,
    /// Causes a call to a URL, if the configuration does not.
    cause: fn(&Agent, &str),
    /// The first failure, as a user reads it.
    pub(super) failure: fn(&Agent) -> Option<String>,
    /// The words before a status in that failure.
    before_status: &'static str,
    pub(super) says_late: &'static str,
    pub(super) takes_proxy: bool,
    pub(super) follows_redirects: bool,
    /// False if a URL with a user is refused.
    pub(super) takes_login: bool,
}

pub(super) const CALLERS: &[Caller] =
    &[WEBHOOK, PROMETHEUS, IDENTITY_PROVIDER, ARTIFACT, CLOUD_API, METADATA];

pub(super) const WEBHOOK: Caller = Caller {
    name: "webhook",
    config: |url| format!("server {{ notifications {{ heartbeat_url = {url:?} }} }}"),
    cause: |_, _| {},
    failure: |agent| logged(agent, "cannot deliver a notification"),
    before_status: "the response has the status ",
    says_late: "timeout",
    takes_proxy: true,
    follows_redirects: false,
    takes_login: true,
};

pub(super) const PROMETHEUS: Caller = Caller {
    name: "Prometheus",
    config: |url| format!("server {{ autoscaling {{ enabled = true  prometheus_address = {url:?} }} }}"),
    cause: |agent, _| {
        let check =
            json!({ "source": "prometheus", "query": "load", "strategy": [{ "pass-through": [{}] }] });
        let policy = json!({ "evaluation_interval": "1s", "check": [{ "c": [check] }] });
        let scaling = json!({ "Min": 1, "Max": 2, "Policy": policy });
        let group = format!(r#""Update": {{"MaxParallel": 0}}, "Scaling": {scaling},"#);
        agent.submit(&job("web", "service", "exec sleep 600", &group));
    },
    failure: |agent| {
        let events = &agent.get("/v1/job/web/scale")["TaskGroups"]["g"]["Events"];
        let messages = events.as_array()?.iter().rev().filter_map(|event| event["Message"].as_str());
        messages.map(str::to_owned).find(|message| message.contains("Prometheus"))
    },
    before_status: "Prometheus answered with status ",
    ..WEBHOOK
};

const IDENTITY_PROVIDER: Caller = Caller {
    name: "identity provider",
    config: |_| "acl { enabled = true }".to_owned(),
    cause: log_in,
    failure: |agent| logged(agent, "/keys: "),
    before_status: "/keys: ",
    follows_redirects: true,
    ..WEBHOOK
};

const ARTIFACT: Caller = Caller {
    name: "artifact",
    config: |_| r#"client { artifact { http_read_timeout = "10s" } }"#.to_owned(),
    cause: |agent, url| {
        let mut job: Value = serde_json::from_str(&job("fetch", "batch", "true", "")).unwrap();
        job["Job"]["TaskGroups"][0]["Tasks"][0]["Artifacts"] =
            json!([{ "GetterSource": format!("{url}/file") }]);
        agent.submit(&job.to_string());
    },
    failure: |agent| {
        let events = &agent.get("/v1/job/fetch/allocations")[0]["TaskStates"]["t"]["Events"];
        let failed = events.as_array()?.iter().find(|event| event["Type"] == "Failed Artifact Download");
        failed.map(Value::to_string)
    },
    before_status: "bad response code: ",
    follows_redirects: true,
    ..WEBHOOK
};

const CLOUD_API: Caller = Caller {
    name: "cloud API",
    config: |url| {
        let keys = "access_key_id=a secret_access_key=hunter2";
        format!(
            "server {{ retry_join = [\"provider=aws tag_key=a tag_value=b region=c {keys} endpoint={url}\"] }}"
        )
    },
    failure: |agent| logged(agent, "auto-join failed"),
    before_status: "the answer is ",
    takes_login: false,
    ..WEBHOOK
};

const METADATA: Caller = Caller {
    name: "metadata service",
    config: |url| format!("client {{ cloud {{ provider = \"azure\"  endpoint = {url:?} }} }}"),
    failure: |agent| logged(agent, "cannot read the node's attributes"),
    takes_proxy: false,
    ..CLOUD_API
};

impl Caller {
    /// Starts an agent with further variables, and has it call the URL.
    pub(super) fn start(&self, url: &str, environment: &[&str]) -> Agent {
        let unset = ["NO_PROXY", "no_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"];
        let wrapper = [&["env"], unset.map(|name| ["-u", name]).as_flattened(), environment].concat();
        let agent = Agent::start_under(&wrapper, &["-dev"], &(self.config)(url));
        (self.cause)(&agent, url);
        agent
    }

    pub(super) fn says(&self, status: u16) -> String {
        format!("{}{status}", self.before_status)
    }
}

fn logged(agent: &Agent, part: &str) -> Option<String> {
    agent.log().lines().find(|line| line.contains(part)).map(str::to_owned)
}

/// The leader fetches the provider's keys before it looks at the token.
fn log_in(agent: &Agent, url: &str) {
    let put = |path: &str, token: &str, body: &Value| {
        let client =
            ureq::Agent::config_builder().proxy(None).http_status_as_error(false).build().new_agent();
        let request = client.put(format!("{}/v1/acl/{path}", agent.address)).header("x-nomad-token", token);
        let text = request.send(body.to_string()).unwrap().body_mut().read_to_string().unwrap();
        serde_json::from_str::<Value>(&text).map_err(|_| text)
    };
    let root = eventually("the bootstrap", || put("bootstrap", "", &json!({})));
    let method = json!({
        "Name": "sso", "Type": "JWT", "TokenLocality": "local", "MaxTokenTTL": "1h",
        "Config": { "JWKSURL": format!("{url}/keys"), "BoundAudiences": ["drover"] },
    });
    put("auth-method", root["SecretID"].as_str().unwrap(), &method).unwrap();
    put("login", "", &json!({ "AuthMethodName": "sso", "LoginToken": "a.b.c" })).unwrap_err();
}
