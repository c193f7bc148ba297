//! A host's state in the API, the command line and the pages. The proxy is a stand-in that answers nothing, and
//! `tests/ingress` runs the real one.

use serde_json::{Value, json};

use super::site::job;
use super::visitor::Visitor;
use crate::setups::site::Site;

const HOSTS: &str = "/v1/ingress/hosts";

async fn variable(site: &Site, path: &str, items: Value) {
    site.put(&format!("/v1/var/{path}?namespace=ingress"), json!({ "Items": items })).await;
}

/// Its CA is the server's own port, which speaks no TLS. So every order fails.
pub(crate) async fn site_with_ingress() -> (Site, String) {
    let site = Site::start(1).await;
    let directory = site.cluster.address(0).replace("http:", "https:");
    site.put("/v1/namespace/ingress", json!({ "Name": "ingress" })).await;
    variable(&site, "allow", json!({ "list": "default=*.shop.test" })).await;
    variable(&site, "settings", json!({ "directory": directory, "email": "a@b.test" })).await;
    let ports = ["https", "challenge", "metrics"].map(|label| json!({ "Label": label }));
    let fields = json!({ "Namespace": "ingress", "group.Networks": [{ "DynamicPorts": ports }] });
    site.put("/v1/jobs", job("ingress-proxy", "system", 1, "exec sleep 900", fields)).await;
    (site, directory)
}

pub(crate) fn shop(tags: &[&str]) -> Value {
    let fields = json!({
        "group.Networks": [{ "DynamicPorts": [{ "Label": "http" }] }],
        "group.Services": [{ "Name": "shop", "Provider": "nomad", "PortLabel": "http", "Tags": tags }],
    });
    job("shop", "service", 1, "exec sleep 900", fields)
}

/// Returns the hosts as they were then.
pub(crate) async fn has_condition(site: &Site, host: &str, kind: &str) -> Value {
    let has = |one: &Value| {
        one["Host"] == host && one["Conditions"].as_array().unwrap().iter().any(|own| own["Kind"] == kind)
    };
    site.cluster.until(0, HOSTS, |hosts| hosts.as_array().unwrap().iter().any(has)).await
}

/// Gives `www.shop.test` a certificate, as if the CA at `directory` had issued it.
pub(crate) async fn store_certificate(site: &Site, directory: &str) {
    let made = rcgen::generate_simple_self_signed(["www.shop.test".to_owned()]).unwrap();
    let (crt, key) = (made.cert.pem(), made.signing_key.serialize_pem());
    let items = json!({ "crt": crt, "key": key, "directory": directory });
    variable(site, "certs/www_shop_test", items).await;
}

#[tokio::test]
async fn a_failed_order_and_a_refusal_are_shown_with_the_job() {
    let (site, _) = site_with_ingress().await;
    let visitor = Visitor::at(site.cluster.address(0));
    site.put("/v1/jobs", shop(&["https=www.shop.test", "https=www.shop.test/api grpc", "https=bank.test"]))
        .await;
    has_condition(&site, "www.shop.test", "order failed").await;
    has_condition(&site, "bank.test", "refused").await;

    let page = visitor.get("jobs/shop").await;
    for part in [r#"href="https://www.shop.test/api""#, "order failed", "1/1", "the allow list does not give"]
    {
        page.is(200, part);
    }
    visitor.get("jobs").await.is(200, "gets no route for bank.test");
    assert!(!visitor.get("jobs?namespace=ingress").await.text.contains("bank.test"));
    let (_, list) = site.command("ingress status").await;
    assert!(list.contains("www.shop.test/api") && list.contains("refused"), "{list}");
    site.prints("job status shop", 0, "gets no route for bank.test").await;
    let attention = site.get("/v1/operator/attention").await.to_string();
    assert!(attention.contains(r#""ID":"bank.test""#) && attention.contains(r#""ID":"www.shop.test""#));
}

#[tokio::test]
async fn a_release_that_drops_a_host_needs_attention_until_that_is_acknowledged() {
    let (site, directory) = site_with_ingress().await;
    let visitor = Visitor::at(site.cluster.address(0));
    site.put("/v1/jobs", shop(&["https=www.shop.test"])).await;
    store_certificate(&site, &directory).await;
    site.cluster
        .until(0, HOSTS, |hosts| {
            hosts[0]["Certificate"].is_object() && hosts[0]["Routes"][0]["Instances"] == 1
        })
        .await;

    site.put("/v1/jobs", shop(&["htps=www.shop.test"])).await;
    has_condition(&site, "www.shop.test", "dropped").await;
    visitor.get("jobs/shop").await.is(200, "Acknowledge: dropped");
    visitor.post("jobs/shop", &[("do", "job-acknowledge")]).await.is(303, "");
    assert_eq!(site.get(HOSTS).await, json!([]));

    // The certificate has stayed, and one path does not stand for the whole host.
    site.put("/v1/jobs", shop(&["https=www.shop.test", "https=www.shop.test/api"])).await;
    // An instance that registers these tags late would end the condition for a moment.
    site.cluster.until(0, HOSTS, |hosts| hosts[0]["Routes"][1]["Instances"] == 1).await;
    site.put("/v1/jobs", shop(&["https=www.shop.test/api"])).await;
    has_condition(&site, "www.shop.test", "dropped").await;
    site.prints("job acknowledge shop", 0, "dropped").await;
    let hosts = site.get(HOSTS).await;
    assert!(hosts[0]["Certificate"].is_object() && !hosts.to_string().contains("dropped"), "{hosts}");
}

#[tokio::test]
async fn an_unused_certificate_stays_until_it_expires_and_a_damaged_one_goes() {
    let (site, _) = site_with_ingress().await;
    let made = rcgen::generate_simple_self_signed(["a.shop.test".to_owned()]).unwrap();
    let items = json!({ "crt": made.cert.pem(), "key": made.signing_key.serialize_pem() });
    variable(&site, "certs/a_shop_test", items).await;
    variable(&site, "certs/b_shop_test", json!({ "crt": "damaged" })).await;
    let is_cleaned = |list: &Value| !list.to_string().contains("certs/b_");
    let left = site.cluster.until(0, "/v1/vars?namespace=ingress&prefix=certs", is_cleaned).await;
    assert_eq!(left[0]["Path"], "certs/a_shop_test");
}
