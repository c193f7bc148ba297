//! Pages, forms and sockets without a browser, through a client-only agent.

use serde_json::json;
use tests::cluster::Cluster;

use super::site::{self, first, job};
use super::visitor::Visitor;

#[tokio::test]
async fn everything_works_without_scripts() {
    let mut cluster = site::cluster(1, 1).await;
    site::seed(&cluster, 1).await;
    let visitor = Visitor::at(cluster.address(1));
    for [_, path, text] in site::seeded_pages(&cluster).await {
        visitor.sees(&path, &text).await;
    }
    bookmarks_of_nomad_lead_to_their_page(&cluster, &visitor).await;
    bookmarks_keep_their_filters(&cluster, &visitor).await;
    hostile_text_stays_text(&cluster).await;
    bad_forms_change_nothing(&cluster, &visitor).await;
    variables_are_not_overwritten_unseen(&cluster, &visitor).await;
    the_remaining_actions_reach_the_api(&cluster, &visitor).await;
    long_lists_are_sorted_paged_and_patched(&cluster, &visitor).await;
    cluster.restart_with(1, "ui { enabled = false }").await.unwrap();
    visitor.sees("jobs", "switched off").await;
}

#[tokio::test]
async fn a_revert_that_drops_a_sticky_disk_asks_first() {
    let cluster = site::cluster(1, 1).await;
    for fields in [json!({}), json!({ "group.EphemeralDisk.Sticky": true })] {
        cluster.put(0, "/v1/jobs", &job("db", "service", 1, "exec sleep 900", fields)).await.unwrap();
    }
    first(&cluster, "job/db/allocations").await;
    let visitor = Visitor::at(cluster.address(0));
    let mut form = vec![("do", "job-revert"), ("version", "0"), ("current", "1")];
    let refused = visitor.post("jobs/db/versions", &form).await;
    for part in
        ["ephemeral_disk", "Revert to version 0 without that data", r#"name="accept" value="drops-data""#]
    {
        refused.is(409, part);
    }
    assert_eq!(cluster.get(0, "/v1/job/db").await.unwrap()["Version"], 1);

    form.push(("accept", "drops-data"));
    visitor.post("jobs/db/versions", &form).await.is(303, "");
    assert_eq!(cluster.get(0, "/v1/job/db").await.unwrap()["Version"], 2);
}

#[tokio::test]
async fn a_leader_that_lost_its_majority_says_so() {
    let mut cluster = site::cluster(3, 0).await;
    let leader = cluster.leader().await.unwrap();
    let mut page = Visitor::at(cluster.address(leader)).socket("live", &[("page", "/ui/jobs")]).await;
    page.until("0 jobs").await;
    (0..3).filter(|server| *server != leader).for_each(|follower| cluster.kill(follower).unwrap());
    page.until("This server has no leader").await;
}

async fn bookmarks_of_nomad_lead_to_their_page(cluster: &Cluster, visitor: &Visitor) {
    let alloc = first(cluster, "job/shop/allocations").await;
    let [id, node] = ["ID", "NodeID"].map(|key| alloc[key].as_str().unwrap());
    for (from, to) in [
        (&*format!("allocations/{}/main/logs", &id[..8]), &*format!("allocations/{id}/main/logs")),
        (&format!("clients/{}", &node[..8]), &format!("clients/{node}")),
        (&format!("search?search={}", &id[..8]), &format!("allocations/{id}")),
        (&format!("jobs/shop?activeTask={id}-main"), &format!("allocations/{id}/main/logs")),
        ("jobs/shop/allocations?sort=jobVersion", "jobs/shop/allocations?desc=true&sort=version"),
        ("clients?sort=nodePool&desc=false", "clients?desc=false&sort=node%20pool"),
        ("evaluations?searchTerm=shop", "evaluations?search=shop"),
        ("topology?status=down", "topology?state=down"),
        ("csi/volumes", "storage/volumes"),
        ("access-control/policies", "administration/policies"),
        ("optimize/any", "jobs"),
    ] {
        assert_eq!(visitor.get(from).await.header("location"), format!("/ui/{to}"));
    }
}

async fn bookmarks_keep_their_filters(cluster: &Cluster, visitor: &Visitor) {
    let node = first(cluster, "nodes").await;
    let node = node["ID"].as_str().unwrap();
    for query in [r#"filter=Name matches "(?i)METR""#, r#"type=["system"]&namespace=*"#, "search=METR"] {
        visitor.get(&format!("jobs?{query}")).await.is(200, ">1 job<");
    }
    for (path, allocs) in [
        ("jobs/shop@default/allocations?namespace=other", 2),
        (r#"jobs/shop/allocations?status=["running"]&version=[1]"#, 1),
        (&format!(r#"jobs/shop/app?client=["{}"]"#, &node[..8]), 2),
        (r#"jobs/shop/app?client=["00000000"]"#, 0),
        (r#"jobs/shop/allocations?scheduling=["will-not-reschedule"]"#, 0),
        (r#"jobs/billing/allocations?scheduling=["will-not-reschedule"]"#, 1),
        (&format!(r#"clients/{node}?job=["shop","metrics"]"#), 3),
        (&format!("clients/{node}?status=failed"), 1),
        (&format!("clients/{node}?preemptions=true"), 0),
    ] {
        let seen = visitor.get(path).await;
        assert_eq!((seen.status, seen.text.matches("View logs").count()), (200, allocs), "{path}");
    }
    let form = visitor.get(r#"jobs/shop/app?namespace=default&status=["failed","lost"]"#).await;
    form.is(200, r#"type="hidden" name="namespace" value="default"><button>Filter"#);
    form.is(200, ">failed, lost</option>");
    visitor.get("jobs/shop/versions?diffVersion=1").await.is(200, "compared with version 1");
    visitor.get("jobs?filter=Name ==").await.is(200, "expression is invalid");
    visitor.get("jobs/run?sourceString=job%20x").await.is(200, "job x</textarea>");
    visitor.get("variables/var/nomad%2Fjobs%2Fshop@default").await.is(200, "password");
    for missing in ["jobs/shop@other", "jobs/shop/other", "allocations/é", "clients/-", "nothing"] {
        visitor.get(missing).await.is(404, "There is no ");
    }
}

async fn hostile_text_stays_text(cluster: &Cluster) {
    site::seed_hostile(cluster).await;
    let start =
        ["jobs", "variables/var/odd?values=show", "administration/namespaces", "search?search=\"'><x-evil>"];
    let pages = Visitor::at(cluster.address(0)).crawl(start.map(str::to_owned).into()).await;
    for (path, seen) in &pages {
        assert!(seen.status < 400, "a link leads to {path}: {seen:?}");
        assert!(seen.header("content-security-policy").starts_with("default-src 'none'"), "{path}");
        if !seen.header("content-disposition").starts_with("attachment") {
            seen.has_no_foreign_markup(path);
        }
    }
    for kind in
        ["jobs/", "/logs", "/fs", "/dispatch", "clients/", "variables/", "/edit", "evaluations?", "confirm="]
    {
        assert!(
            pages.iter().any(|(path, seen)| path.contains(kind) && seen.text.contains("&lt;x-evil&gt;")),
            "{kind}"
        );
    }
}

async fn bad_forms_change_nothing(cluster: &Cluster, visitor: &Visitor) {
    let foreign = visitor.form("jobs/shop", &[("do", "job-stop")]).header("sec-fetch-site", "cross-site");
    visitor.send(foreign).await.is(403, "another site");
    visitor
        .post("jobs/shop", &[("do", "job-purge"), ("confirmation", "shoe")])
        .await
        .is(400, "Nothing was removed");
    visitor
        .post("jobs/shop", &[("do", "job-scale"), ("group", "app"), ("count", "-1")])
        .await
        .is(400, "whole number");
    visitor.post("jobs/shop", &[("do", "node-drain")]).await.is(400, "no action");
    let broken = "\u{feff}job \"a\" {\r\n  grup \"b\" {}\r\n}\r\n";
    visitor.post("jobs/run", &[("do", "plan"), ("source", broken)]).await.is(200, "Line 2</a>:   grup");
    visitor.post("jobs/run", &[("do", "plan"), ("source", r#"{"Job": 1}"#)]).await.is(200, "no ID");
    let outdated = [
        ("do", "job-run"),
        ("source", &site::shop(1, "0.9").to_string()),
        ("namespace", "default"),
        ("index", "1"),
    ];
    visitor.post("jobs/run", &outdated).await.is(409, "in the meantime");
    assert_eq!(cluster.get(0, "/v1/job/shop").await.unwrap()["Version"], 1);
}

async fn variables_are_not_overwritten_unseen(cluster: &Cluster, visitor: &Visitor) {
    let stored = cluster.put(0, "/v1/var/lines", &json!({ "Items": { "old": "secret\r\n" } })).await.unwrap();
    assert!(!visitor.get("variables/var/lines").await.text.contains("secret"));
    let index = stored["ModifyIndex"].to_string();
    let mut fields =
        vec![("do", "variable-save"), ("namespace", "default"), ("path", "lines"), ("index", &index)];
    fields.extend([("key-0", "old"), ("value-0", "secret\r\n"), ("key-1", "new"), ("value-1", "a\r\nb")]);
    visitor.post("variables/var/lines/edit", &fields).await.is(303, "");
    visitor.post("variables/var/lines/edit", &fields).await.is(409, "in the meantime");
    assert_eq!(
        cluster.get(0, "/v1/var/lines").await.unwrap()["Items"],
        json!({ "old": "secret\r\n", "new": "a\nb" })
    );
}

/// Those that the story in the browser leaves out.
async fn the_remaining_actions_reach_the_api(cluster: &Cluster, visitor: &Visitor) {
    let alloc = first(cluster, "job/metrics/allocations").await;
    let [alloc, node] = [("allocations", "ID"), ("clients", "NodeID")]
        .map(|(kind, key)| format!("{kind}/{}", alloc[key].as_str().unwrap()));
    let deployment = cluster.get(0, "/v1/job/shop/deployment").await.unwrap();
    let deployment = ("deployment", deployment["ID"].as_str().unwrap());
    for (path, action, field, afterwards) in [
        ("jobs/shop", "deployment-pause", deployment, "Resume deployment"),
        ("jobs/shop", "deployment-resume", deployment, "Pause deployment"),
        ("jobs/shop", "deployment-fail", deployment, "deployment failed"),
        ("jobs/backup", "job-launch", ("", ""), "backup/periodic-"),
        ("jobs/backup", "job-stop", ("", ""), "Start job"),
        ("jobs/backup", "job-start", ("", ""), "Stop job"),
        ("jobs/report", "job-purge", ("confirmation", "report"), "There is no job"),
        (&alloc, "alloc-signal", ("signal", "SIGCONT"), "Signaling"),
        ("jobs/metrics", "job-restart", ("", ""), "running"),
        (&alloc, "alloc-stop", ("", ""), "Stopped because"),
        ("variables/var/lines", "variable-delete", ("confirmation", "lines"), "Not found"),
        ("administration/namespaces/odd", "object-save", ("Description", "even"), "value=\"even\""),
        ("administration/namespaces/odd", "object-delete", ("confirmation", "odd"), "Not found"),
        (&node, "node-drain", ("force", "on"), "drain complete"),
        (&node, "node-undrain", ("", ""), "Mark ineligible"),
    ] {
        visitor.post(path, &[("do", action), field]).await.is(303, "");
        visitor.sees(path, afterwards).await;
    }
}

async fn long_lists_are_sorted_paged_and_patched(cluster: &Cluster, visitor: &Visitor) {
    let register = async |number: u32| {
        cluster
            .put(0, "/v1/jobs", &job(&format!("many-{number}"), "batch", 0, "true", json!({})))
            .await
            .unwrap()
    };
    futures::future::join_all((10..63).map(register)).await;
    let last = visitor.get("jobs?search=many&sort=name&desc=true&page=99").await;
    last.is(200, "51–53 of 53");
    assert_eq!(
        last.text.split(">many-").skip(1).map(|rest| &rest[..2]).collect::<Vec<_>>(),
        ["12", "11", "10"]
    );
    let mut socket = visitor.socket("live", &[("page", "/ui/jobs?search=many")]).await;
    socket.until("many-30").await;
    register(0).await;
    assert!(!socket.until("many-0").await.contains("many-30"), "a patch has only the rows that changed");
}
