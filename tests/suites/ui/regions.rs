//! The visitor talks to an agent of region east, and chooses region west.

use regex::Regex;
use serde_json::{Value, json};
use tests::browser::{Browser, ENTER};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::region::join;

use super::site;
use super::visitor::{Seen, Visitor};
use crate::setups::provider;

#[tokio::test]
async fn the_chosen_region_holds_until_the_visitor_leaves_it() {
    let (east, mut west) = tokio::join!(site::region("east", 1, ""), site::region("west", 1, ""));
    let visitor = Visitor::at(east.address(1));
    visitor.sees("jobs", r#"<span id="region"><span class="quiet">Region </span><b>east</b>"#).await;
    join(&east, "east", &west).await;
    west.put(0, "/v1/jobs", &site::shop(1, "1.4")).await.unwrap();
    visitor.sees("jobs/shop/deployments?region=west", "successful").await;
    visitor.get("jobs/shop").await.is(404, r#"href="/ui/jobs?region=west""#);
    let servers = visitor.get("servers").await;
    servers.is(200, r#"href="/ui/servers/server0.west?region=west""#);
    servers.is(200, "1 server,");

    no_link_or_form_leaves(&visitor).await;
    let alloc = site::first(&west, "job/shop/allocations").await;
    let id = alloc["ID"].as_str().unwrap();
    let whole = visitor.get(&format!("allocations/{}?region=west", &id[..8])).await;
    assert_eq!(whole.header("location"), format!("/ui/allocations/{id}?region=west"));
    assert_eq!(
        visitor.get("settings?region=west").await.header("location"),
        "/ui/settings/tokens?region=west"
    );
    a_job_file_decides_its_region(&visitor, &west).await;
    if let Some(browser) = Browser::start(east.address(1)).await {
        scripts_follow(&browser).await;
    }

    let mut live = visitor.socket("live", &[("page", "/ui/jobs?region=west"), ("region", "west")]).await;
    live.until("/ui/jobs/shop@default?region=west").await;
    let asked = visitor.get("jobs/shop?confirm=job-stop&region=west").await;
    asked.is(200, "Stop job in region west?");
    asked.is(200, "drover job stop -region west shop");
    let stopped = visitor.post("jobs/shop?region=west", &[("do", "job-stop")]).await;
    assert!(stopped.header("location").ends_with("&done=job-stop&region=west"), "{stopped:?}");
    live.until("stopped").await;

    let unknown = visitor.get("jobs?region=%22'%3E%3Cx-evil%3E").await;
    unknown.is(404, "There is no region");
    unknown.has_no_foreign_markup("an unknown region");
    west.kill(0).unwrap();
    live.until("closed: ").await;
    let down = visitor.get("clients?region=west").await;
    down.is(502, "No server of region west answers.");
    down.is(502, r#"href="/ui/jobs?region=east">Go to region east"#);
    assert!(!down.text.contains("client1"), "a client of east is shown as one of west: {down:?}");
    visitor.post("jobs/shop?region=west", &[("do", "job-start")]).await.is(502, "Region unreachable");
}

async fn no_link_or_form_leaves(visitor: &Visitor) {
    let (links, forms) = (r#"<a [^>]*href="(/ui[^"]*)"([^>]*)>"#, r"(?s)<form.*?</form>");
    let [links, forms] = [links, forms].map(|pattern| Regex::new(pattern).unwrap());
    let (mut open, mut seen) = (vec!["/ui/jobs?region=west".to_owned()], std::collections::BTreeSet::new());
    while let Some(path) = open.pop() {
        if !seen.insert(path.clone()) || ["sort=", "/fs/", "download="].iter().any(|part| path.contains(part))
        {
            continue;
        }
        let page = visitor.get(&path["/ui/".len()..]).await;
        assert!(page.status == 303 || page.text.contains(" · west · Drover"), "{path}: {page:?}");
        let found = links.captures_iter(&page.text).map(|link| link[1].replace("&amp;", "&"));
        for link in found.chain((page.status == 303).then(|| page.header("location").to_owned())) {
            assert_eq!(link.matches("region=").count(), 1, "{path}: {link}");
            open.extend(link.contains("region=west").then_some(link));
        }
        // The scripts of logs and terminals never submit their forms.
        for form in forms.find_iter(&page.text).map(|form| form.as_str()) {
            let head = form.split_once('>').unwrap().0;
            let holds = head.contains("region=west") || form.contains(r#"name="region" value="west""#);
            assert!(holds || form.contains("Filter lines") || form.contains("Connect"), "{path}: {form}");
        }
    }
    assert!(seen.len() > 30, "{seen:?}");
}

async fn a_job_file_decides_its_region(visitor: &Visitor, west: &Cluster) {
    let source = site::job("errand", "batch", 1, "true", json!({ "Region": "west" })).to_string();
    let fields = |action| [("do", action), ("source", &*source), ("namespace", "default"), ("index", "0")];
    visitor.post("jobs/run", &fields("plan")).await.is(200, "This is the plan for region <b>west</b>.");
    let run = visitor.post("jobs/run", &fields("job-run")).await;
    assert_eq!(run.header("location"), "/ui/jobs/errand@default?done=job-run&region=west");
    assert_eq!(west.get(0, "/v1/job/errand").await.unwrap()["Region"], "west");
}

async fn scripts_follow(browser: &Browser) {
    browser.open("jobs").await;
    browser.sees("0 jobs").await;
    browser.press("r2").await;
    browser.sees("2 jobs").await;
    browser.press("/sho").await;
    browser.sees("job in default").await;
    browser.press(ENTER).await;
    browser.click("Logs").await;
    browser.sees("GET /orders/1").await;
    browser.click("Exec").await;
    browser.sees("Connected.").await;
    browser.press(&format!("echo in-$NOMAD_JOB_ID{ENTER}")).await;
    browser.sees("in-shop").await;
    browser.evaluate("document.querySelector('#region summary').click()").await.unwrap();
    browser.emulate(390, "light").await;
    assert_eq!(browser.faults().await, [""; 0]);
    browser.click("east").await;
    browser.sees("0 jobs").await;
}

#[tokio::test]
async fn the_chosen_region_decides_what_a_token_may_do() {
    let config = |token: &str| {
        format!(
            r#"acl {{ enabled = true replication_token = "{token}" }} server {{ authoritative_region = "east" }}"#
        )
    };
    let mut east = site::region("east", 0, &config("")).await;
    let root = east.bootstrap_acls().await.unwrap();
    let west = site::region("west", 0, &config(&root)).await;
    join(&east, "east", &west).await;
    let stranger = Visitor::at(east.address(0));
    let sign_in =
        async |page, secret: &str| stranger.post(page, &[("do", "sign-in"), ("secret", secret)]).await;
    let admin = with_cookie(&east, &sign_in("jobs", &root).await);
    admin.sees("jobs?region=west", "0 jobs").await;
    stranger.get("jobs?region=west").await.is(200, "drover ui -authenticate -region west");

    let (path, token) = ("/v1/acl/token?region=west", json!({ "Name": "of-west", "Type": "management" }));
    let local = east.put(0, path, &token).await.unwrap();
    let local = local["SecretID"].as_str().unwrap();
    sign_in("jobs", local).await.is(403, "does not exist");
    sign_in("jobs?region=west", "wrong").await.is(403, "does not exist in region west");
    let signed_in = sign_in("clients?region=west", local).await;
    assert_eq!(signed_in.header("location"), "/ui/clients?region=west");
    let of_west = with_cookie(&east, &signed_in);
    of_west.get("settings/tokens?region=west").await.is(200, "of-west");
    of_west
        .socket("live", &[("page", "/ui/jobs?region=west"), ("region", "west")])
        .await
        .until("0 jobs")
        .await;
    of_west.get("jobs").await.is(200, "Region east does not know your token. It is a local token");

    let policy =
        [("do", "object-save"), ("Name", "reader"), ("Rules", r#"namespace "*" { policy = "read" }"#)];
    let saved = admin.post("administration/policies/new?region=west", &policy).await;
    let copy = admin.get(&saved.header("location")["/ui/".len()..]).await;
    copy.is(200, "Changes on these pages are made in region <b>east</b>");
    sign_in_through_a_provider(&east, &stranger).await;

    let direct = Visitor::at(west.address(0)).post("jobs", &[("do", "sign-in"), ("secret", &root)]).await;
    let direct = with_cookie(&west, &direct);
    assert!(!direct.get("jobs").await.text.contains("not being copied"));
    east.kill(0).unwrap();
    direct.sees("jobs", "not being copied from region east").await;
}

/// The provider's redirect names no region, and the token that it leads to is one of west alone.
async fn sign_in_through_a_provider(east: &Cluster, stranger: &Visitor) {
    let config = json!({
        "OIDCDiscoveryURL": provider::start(provider::Habits::Usual), "BoundAudiences": ["drover"],
        "OIDCClientID": "drover", "OIDCClientSecret": provider::CLIENT_SECRET, "OIDCEnablePKCE": true,
        "AllowedRedirectURIs": [east.address(0) + "/ui/settings/tokens"], "SigningAlgs": ["EdDSA"],
    });
    let method = json!({ "Name": "sso", "Type": "OIDC", "TokenLocality": "local", "MaxTokenTTL": "1h", "Config": config });
    east.put(0, "/v1/acl/auth-method", &method).await.unwrap();
    let rule = json!({ "AuthMethod": "sso", "BindType": "policy", "BindName": "reader" });
    east.put(0, "/v1/acl/binding-rule", &rule).await.unwrap();
    eventually("the copy of the rule", async || {
        let rules: Value = east.get(0, "/v1/acl/binding-rules?region=west").await.unwrap();
        rules.get(0).cloned().ok_or(rules)
    })
    .await;
    let button = "settings/tokens?method=sso&amp;next=%2Fui%2Fjobs%3Fregion%3Dwest&amp;region=west";
    stranger.get("jobs?region=west").await.is(200, button);
    let begun = stranger.get(&button.replace("&amp;", "&")).await;
    let signed_in = with_cookie(east, &begun).follow(&stranger.follow(&begun).await).await;
    assert_eq!(signed_in.header("location"), "/ui/jobs?region=west", "{signed_in:?}");
    with_cookie(east, &signed_in).get("jobs?region=west").await.is(200, "0 jobs");
    with_cookie(east, &signed_in).get("jobs").await.is(200, "does not know your token");
}

fn with_cookie(cluster: &Cluster, from: &Seen) -> Visitor {
    let mut visitor = Visitor::at(cluster.address(0));
    let cookie = from.header("set-cookie").split_once(';').unwrap_or_else(|| panic!("no cookie: {from:?}"));
    cookie.0.clone_into(&mut visitor.cookie);
    visitor
}
