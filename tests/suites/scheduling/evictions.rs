//! What a team learns about the work of others that its job would evict.

use serde_json::json;

use crate::setups::job_file::{of_type, service};
use crate::setups::seen::text;
use crate::setups::site::Site;

#[tokio::test]
async fn a_plan_counts_the_victims_that_its_caller_may_not_see() {
    let mut site = Site::with_acls().await;
    site.add_node("cpu_total_compute = 30").await;
    site.run(&service("ledger")).await;
    site.until("ledger", "its start", |seen| seen.live().len() == 1).await;
    site.put("/v1/namespace", json!({ "Name": "other" })).await;
    let rules = r#"namespace "other" { policy = "write" }"#;
    site.put("/v1/acl/policy/other", json!({ "Name": "other", "Rules": rules })).await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["other"] })).await;
    site.write("scan.hcl", &of_type("system", "scan").with_on_job("priority = 90").text());
    let line = format!("job plan -namespace other -token {} scan.hcl", text(&token["SecretID"]));
    let (_, plan) = site.command(&line).await;
    assert!(plan.contains("would evict 1 allocation that") && !plan.contains("ledger"), "{plan}");
}
