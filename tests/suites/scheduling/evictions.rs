//! Which work of other namespaces a job may evict, and what its team learns about that work.

use serde_json::{Value, json};
use tests::eventually::eventually;

use crate::setups::job_file::{JobFile, of_type, service};
use crate::setups::seen::text;
use crate::setups::site::Site;

const ADVICE: &str = "`drover namespace apply -preempt-others other`";

/// A cluster whose only node is full with the job `ledger`, and a team in the namespace `other`.
struct Teams {
    site: Site,
    root: String,
    team: String,
}

impl Teams {
    async fn start() -> Teams {
        let mut site = Site::with_acls().await;
        site.add_node("cpu_total_compute = 30").await;
        site.run(&service("ledger")).await;
        site.until("ledger", "its start", |seen| seen.live().len() == 1).await;
        site.put("/v1/namespace", json!({ "Name": "other" })).await;
        let rules = r#"namespace "other" { policy = "write" }"#;
        site.put("/v1/acl/policy/other", json!({ "Name": "other", "Rules": rules })).await;
        let team = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["other"] })).await;
        let root = site.put("/v1/acl/token", json!({ "Type": "management" })).await;
        Teams { site, root: text(&root["SecretID"]), team: text(&team["SecretID"]) }
    }

    async fn as_team(&self, line: &str) -> (i32, String) {
        self.site.command(&format!("{line} -namespace other -token {}", self.team)).await
    }

    async fn as_operator(&self, line: &str, part: &str) {
        self.site.prints(&format!("{line} -token {}", self.root), 0, part).await;
    }

    async fn plan(&self, job: &JobFile) -> String {
        self.site.write("job.hcl", &job.text());
        self.as_team("job plan job.hcl").await.1
    }

    async fn may_preempt(&self) -> bool {
        self.site.get("/v1/namespace/other").await["PreemptOthers"] == true
    }
}

fn urgent(kind: &'static str) -> JobFile {
    of_type(kind, "scan").with_on_job("priority = 90")
}

#[tokio::test]
async fn no_type_of_job_evicts_another_team_until_an_operator_allows_it() {
    let teams = Teams::start().await;
    let everyone =
        "-preempt-service-scheduler=true -preempt-batch-scheduler=true -preempt-sysbatch-scheduler=true";
    teams.as_operator(&format!("operator scheduler set-config {everyone}"), "").await;
    let jobs = ["service", "batch", "sysbatch", "system"].map(urgent);
    for job in &jobs {
        let plan = teams.plan(job).await;
        assert!(!plan.contains("would evict") && plan.contains(ADVICE), "{plan}");
    }
    let too_low = teams.plan(&of_type("system", "scan")).await;
    assert!(!too_low.contains(ADVICE), "the permission would not help: {too_low}");
    teams.site.write("own.hcl", &urgent("system").text());
    let (_, own) = teams.site.command(&format!("job plan -token {} own.hcl", teams.root)).await;
    assert!(own.contains("Preemptions") && own.contains("ledger"), "a team evicts its own work: {own}");

    teams.as_operator("namespace apply -preempt-others other", "Successfully").await;
    for job in &jobs {
        let plan = teams.plan(job).await;
        assert!(plan.contains("would evict 1 allocation that") && !plan.contains("ledger"), "{plan}");
    }
}

#[tokio::test]
async fn a_system_job_needs_attention_until_the_permission_places_it() {
    let teams = Teams::start().await;
    teams.site.write("job.hcl", &urgent("system").text());
    assert_eq!(teams.as_team("job run -detach job.hcl").await.0, 0);
    eventually("the advice", async || match teams.as_team("operator attention").await {
        (2, listed) if listed.contains(ADVICE) && !listed.contains("ledger") => Ok(()),
        other => Err(other),
    })
    .await;
    assert!(teams.as_team("job explain scan").await.1.contains(ADVICE));
    assert!(teams.as_team("namespace apply -preempt-others other").await.1.contains("Permission denied"));
    assert_eq!(teams.site.see("ledger").await.live().len(), 1);

    teams.as_operator("namespace apply -preempt-others other", "Successfully").await;
    let runs = |allocs: &Value| allocs[0]["ClientStatus"] == "running";
    teams.site.cluster.until(0, "/v1/job/scan/allocations?namespace=other", runs).await;
}

#[tokio::test]
async fn only_a_write_that_names_the_permission_changes_it() {
    let teams = Teams::start().await;
    teams.site.write("plain.hcl", "name = \"other\"");
    teams.site.write("allowed.hcl", "name = \"other\"\npreempt_others = true");
    teams.site.write("denied.hcl", "name = \"other\"\npreempt_others = false");
    for (words, is_allowed) in [
        ("plain.hcl", false),
        ("allowed.hcl", true),
        ("plain.hcl", true),
        ("-description=shop other", true),
        ("-preempt-others=false other", false),
        ("-description=blog other", false),
        ("-preempt-others plain.hcl", true),
        ("denied.hcl", false),
        ("-preempt-others other", true),
    ] {
        teams.as_operator(&format!("namespace apply {words}"), "Successfully").await;
        assert_eq!(teams.may_preempt().await, is_allowed, "after {words}");
    }
    teams.as_operator("namespace status other", "Preempt Others").await;
}
