//! With ACLs on, a token sees on no page and no socket what `/v1` would refuse it. Requests go through a client agent.

use serde_json::{Value, json};
use tests::cluster::Cluster;

use super::site;
use super::visitor::{Seen, Visitor};
use crate::setups::provider;

/// Policies, each of which is tried on every page.
const POLICIES: [(&str, &str); 5] = [
    ("outsider", r#"namespace "*" { policy = "write" } namespace "default" { policy = "deny" }"#),
    (
        "lister",
        r#"namespace "default" { capabilities = ["list-jobs"] variables { path "*" { capabilities = ["list"] } } }"#,
    ),
    ("operator", r#"node { policy = "read" } operator { policy = "read" }"#),
    ("reader", r#"namespace "default" { capabilities = ["list-jobs", "read-job"] }"#),
    ("logger", r#"namespace "default" { capabilities = ["list-jobs", "read-job", "read-logs"] }"#),
];
/// Texts that only the cluster knows, each with the route that tells it.
const FACTS: [(&str, &str); 12] = [
    ("thumbnails", "jobs"),
    ("metrics", "jobs"),
    ("RELEASE", "job/shop"),
    ("Exit Code: 3", "job/billing/allocations"),
    ("queued-allocs", "evaluations"),
    ("shop.app[0]", "allocation/{alloc}"),
    ("GET /orders/1", "client/fs/logs/{alloc}?task=main&type=stdout&plain=true"),
    ("main.stderr.0", "client/fs/ls/{alloc}?path=alloc/logs"),
    ("job-templates/worker", "vars"),
    ("swordfish", "var/nomad/jobs/shop"),
    ("mkdir", "volumes?type=host"),
    ("Node registered", "node/{node}"),
];

struct Secured {
    cluster: Cluster,
    alloc: Value,
    pages: Vec<[String; 3]>,
}

#[tokio::test]
async fn tokens_see_and_do_only_what_the_api_allows() {
    let mut cluster = site::cluster(1, 1).await;
    site::seed(&cluster, 1).await;
    cluster.put(0, "/v1/namespace", &json!({ "Name": "other" })).await.unwrap();
    let (alloc, pages) =
        (site::first(&cluster, "job/shop/allocations").await, site::seeded_pages(&cluster).await);
    let config = r#"acl { enabled = true } audit { enabled = true } ui { label { text = "staging" } }"#;
    cluster.restart_with(0, config).await.unwrap();
    let root = &cluster.bootstrap_acls().await.unwrap();
    let site = Secured { cluster, alloc, pages };
    Visitor::at(site.cluster.address(1)).sees("jobs", "Sign in · staging").await;

    let admin = site.sign_in_from_the_shell(root).await;
    admin.sees(&site.path("allocations/{alloc}/logs"), "GET /orders/1").await;
    assert_eq!(site.facts_seen(&admin, root).await, FACTS.len());
    assert_eq!(site.facts_seen(&site.visitor(None), "").await, 0);
    site.visitor(None)
        .post("jobs", &[("do", "sign-in"), ("secret", "wrong")])
        .await
        .is(403, "does not exist");
    for (name, rules) in POLICIES {
        let (page, secret) = create_token(&admin, name, rules).await;
        let signed_in = site.visitor(None).post("jobs/shop", &[("do", "sign-in"), ("secret", &secret)]).await;
        assert_eq!(signed_in.header("location"), "/ui/jobs/shop");
        assert!(!signed_in.header("set-cookie").contains(&secret));
        let visitor = site.visitor(Some(&signed_in));
        site.facts_seen(&visitor, &secret).await;
        site.cannot_act(&visitor).await;
        let mut logs = visitor.socket("logs", &[("page", "/ui/jobs/shop/logs")]).await;
        let mut live = visitor.socket("live", &[("page", "/ui/jobs")]).await;
        let first = logs.until(if name == "logger" { "\"data\"" } else { "\"error\"" }).await;
        assert_eq!(first.contains("\"data\""), name == "logger", "{name}: {first}");
        admin.post(&page, &[("do", "object-delete"), ("confirmation", name)]).await.is(303, "");
        live.until("has expired or was deleted").await;
        logs.until("closed: ").await;
    }
    site.edit_a_sentinel_policy(&admin).await;
    site.sign_in_through_a_provider().await;
    site.audit_log_names_the_token();
    let with_cookie = reqwest::Client::new().get(site.cluster.address(0) + "/v1/jobs");
    admin.send(with_cookie).await.is(403, "Permission denied");
    admin
        .send(admin.form("jobs/shop", &[("do", "job-stop")]).header("sec-fetch-site", "same-site"))
        .await
        .is(403, "");
    assert!(
        admin.post("settings/tokens", &[("do", "sign-out")]).await.header("set-cookie").contains("Max-Age=0")
    );
}

/// Creates a policy, a role and a token on the administration pages. Returns the token's page and secret.
async fn create_token(admin: &Visitor, name: &str, rules: &str) -> (String, String) {
    let save = async |page: &str, field| {
        let saved =
            admin.post(page, &[("do", "object-save"), ("Name", name), ("Type", "client"), field]).await;
        saved.is(303, "");
        saved.header("location").replace("/ui/", "")
    };
    save("administration/policies/new", ("Rules", rules)).await;
    save("administration/roles/new", ("Policies", name)).await;
    let page = save("administration/tokens/new", ("Policies", name)).await;
    save(&page, ("Roles", name)).await;
    let secret =
        admin.get(&page).await.text.split_once("Secret ID</dt><dd><code>").unwrap().1[..36].to_owned();
    (page, secret)
}

impl Secured {
    fn path(&self, path: &str) -> String {
        path.replace("{alloc}", self.alloc["ID"].as_str().unwrap())
            .replace("{node}", self.alloc["NodeID"].as_str().unwrap())
    }

    async fn edit_a_sentinel_policy(&self, admin: &Visitor) {
        let (list, page) = ("administration/sentinel-policies", "administration/sentinel-policies/limits");
        let save = async |visitor: &Visitor, page: &str, level, text| {
            let named = [("do", "object-save"), ("Name", "limits"), ("Scope", "submit-job")];
            visitor.post(page, &[&named[..], &[("EnforcementLevel", level), ("Policy", text)]].concat()).await
        };
        let new = format!("{list}/new");
        let refused = save(admin, &new, "advisory", "main = rule { unfinished").await;
        refused.is(400, "limits:1:25: expected");
        refused.is(400, "main = rule { unfinished</textarea>");
        save(admin, &new, "advisory", "main = true").await.is(303, "");
        save(admin, page, "soft-mandatory", "main = rule { job.priority < 90 }").await.is(303, "");

        let (_, secret) = create_token(admin, "auditor", r#"sentinel { policy = "read" }"#).await;
        let signed_in = self.visitor(None).post("jobs", &[("do", "sign-in"), ("secret", &secret)]).await;
        let auditor = self.visitor(Some(&signed_in));
        auditor.sees(list, "soft-mandatory").await;
        auditor.get(list).await.is(200, "Enforcement level");
        auditor.sees(page, "job.priority &lt; 90").await;
        save(&auditor, page, "advisory", "main = true").await.is(403, "");
        assert!(!self.visitor(None).get(page).await.text.contains("job.priority"));

        admin.post(page, &[("do", "object-delete"), ("confirmation", "limits")]).await.is(303, "");
        assert_eq!(self.cluster.get(0, "/v1/sentinel/policies").await.unwrap(), json!([]));
    }

    fn visitor(&self, signed_in: Option<&Seen>) -> Visitor {
        let mut visitor = Visitor::at(self.cluster.address(1));
        visitor.cookie =
            signed_in.map_or("", |seen| seen.header("set-cookie").split_once(';').unwrap().0).to_owned();
        visitor
    }

    async fn sign_in_from_the_shell(&self, secret: &str) -> Visitor {
        let mut command = std::process::Command::new(tests::bin());
        command.args([
            "ui",
            "-address",
            &self.cluster.address(1),
            "-token",
            secret,
            "-authenticate",
            "-show-url",
            "shop",
        ]);
        let said = String::from_utf8(command.output().unwrap().stdout).unwrap();
        let path = said.trim().split_once("/ui/").unwrap().1;
        let signed_in = self.visitor(None).get(path).await;
        assert_eq!(signed_in.header("location"), "/ui/jobs/shop");
        self.visitor(None).get(path).await.is(403, "Signing in failed");
        self.visitor(Some(&signed_in))
    }

    async fn sign_in_through_a_provider(&self) {
        let issuer = provider::start(provider::Habits::Usual);
        let config = json!({
            "OIDCDiscoveryURL": issuer, "JWKSURL": format!("{issuer}/keys"), "BoundAudiences": ["drover"],
            "OIDCClientID": "drover", "OIDCClientSecret": provider::CLIENT_SECRET, "OIDCEnablePKCE": true,
            "AllowedRedirectURIs": [self.cluster.address(1) + "/ui/settings/tokens"], "SigningAlgs": ["EdDSA"],
        });
        for kind in ["JWT", "OIDC"] {
            let method = json!({ "Name": kind, "Type": kind, "TokenLocality": "local", "MaxTokenTTL": "1h", "Config": config });
            self.cluster.put(0, "/v1/acl/auth-method", &method).await.unwrap();
            let rule = json!({ "AuthMethod": kind, "BindType": "role", "BindName": "reader" });
            self.cluster.put(0, "/v1/acl/binding-rule", &rule).await.unwrap();
        }
        let stranger = self.visitor(None);
        stranger.get("jobs").await.is(200, "Sign in with OIDC");
        let begun = stranger.get("settings/tokens?method=OIDC&next=/ui/activity").await;
        let confirmed = stranger.follow(&begun).await;
        stranger.follow(&confirmed).await.is(403, "another browser");
        let by_oidc = self.visitor(Some(&begun)).follow(&confirmed).await;
        let jwt = provider::sign(json!({ "aud": "drover" }), 0);
        let by_jwt =
            stranger.post("activity", &[("do", "sign-in"), ("auth-method", "JWT"), ("secret", &jwt)]).await;
        for signed_in in [by_oidc, by_jwt] {
            assert_eq!(signed_in.header("location"), "/ui/activity", "{signed_in:?}");
            self.visitor(Some(&signed_in)).get("activity").await.is(200, "thumbnails");
        }
    }

    fn audit_log_names_the_token(&self) {
        let log = std::fs::read_to_string(self.cluster.data_dir(0).join("audit/audit.log")).unwrap();
        for request in
            ["/ui/activity", "/v1/job/shop?namespace", "/acknowledge/billing", "/exec?tty", "follow=true"]
        {
            assert!(
                log.lines().any(|line| line.contains(request) && line.contains("\"logger\"")),
                "{request}"
            );
        }
    }

    /// Checks that the pages tell a fact exactly if the API does, and returns how many they tell.
    async fn facts_seen(&self, visitor: &Visitor, secret: &str) -> usize {
        let mut shown = Vec::new();
        let more = ["search?search=t", "allocations/{alloc}/logs?download=stdout"];
        for path in self.pages.iter().map(|[_, path, _]| path.as_str()).chain(more) {
            shown.push((path, visitor.get(&self.path(path)).await.text));
        }
        for path in
            ["/ui/jobs", "/ui/activity", "/ui/jobs/shop/definition", "/ui/variables/var/nomad/jobs/shop/edit"]
        {
            shown.push((path, visitor.socket("live", &[("page", path)]).await.until("<h1>").await));
        }
        let mut seen = 0;
        for (fact, route) in FACTS {
            let asked =
                reqwest::Client::new().get(format!("{}/v1/{}", self.cluster.address(0), self.path(route)));
            let told = visitor.send(asked.header("x-nomad-token", secret)).await.text.contains(fact);
            // A node's attributes name its plugins too.
            let page = shown
                .iter()
                .find(|(_, text)| text.replace(".mkdir.", "").contains(fact))
                .map(|(path, _)| path);
            assert_eq!(page.is_some(), told, "{fact:?} on {page:?}");
            seen += usize::from(told);
        }
        seen
    }

    async fn cannot_act(&self, visitor: &Visitor) {
        for (page, action) in [
            ("jobs/shop", "job-stop"),
            ("jobs/billing", "job-acknowledge"),
            ("allocations/{alloc}", "alloc-restart"),
            ("clients/{node}", "node-ineligible"),
            ("variables/var/nomad/jobs/shop", "variable-delete"),
            ("administration/tokens/new", "object-save"),
        ] {
            let fields = [("do", action), ("confirmation", "nomad/jobs/shop"), ("Type", "management")];
            let refused = visitor.post(&self.path(page), &fields).await;
            assert!([403, 404].contains(&refused.status), "{action}: {refused:?}");
        }
        assert!(!visitor.get("jobs/billing").await.text.contains("job-acknowledge"));
        let shell = [("allocation", &*self.path("{alloc}")), ("task", "main"), ("command", r#"["true"]"#)];
        assert!(visitor.socket("terminal", &shell).await.until("closed: ").await.starts_with("closed: "));
    }
}
