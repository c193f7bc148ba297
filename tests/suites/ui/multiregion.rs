//! The pages of a job that runs in the regions east and west, one after the other.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::fault::process::{self, Signal};
use tests::region::join;

use super::site;
use super::visitor::Visitor;

#[tokio::test]
async fn a_rollout_is_followed_unblocked_and_stopped_in_all_regions() {
    let (east, west) = tokio::join!(site::region("east", 1, ""), site::region("west", 0, ""));
    join(&east, "east", &west).await;
    let visitor = Visitor::at(east.address(0));

    // West has no client, so its deployment runs until it is failed.
    east.put(0, "/v1/jobs", &job(["west", "east"])).await.unwrap();
    visitor.sees("jobs/shop", "waiting for peer region").await;
    let pending = visitor.get("jobs/shop/deployments").await;
    for text in ["until it is this region's turn", "1 region at a time", "the regions after it fail too"] {
        pending.is(200, text);
    }
    pending.is(200, r#"<a href="/ui/jobs/shop@default?region=west">west</a>"#);
    assert_eq!(buttons(&pending.text), ["Fail"]);

    east.put(0, "/v1/jobs", &job(["east", "west"])).await.unwrap();
    visitor.sees("jobs/shop/deployments", "This region is done.").await;
    visitor.sees("jobs/shop/deployments", "in progress").await;
    assert_eq!(buttons(&visitor.get("jobs/shop").await.text), ["Unblock", "Fail"]);
    assert!(!visitor.get("jobs").await.text.contains("Needs attention"));
    change(&visitor, "jobs/shop?region=west", &west, "deployment-fail").await;
    visitor.sees("jobs", "1 needs attention").await;
    tests::eventually::eventually("the metric", async || {
        east.get(0, "/v1/metrics").await.ok()?.to_string().contains(r#""state":"blocked""#).then_some(())
    })
    .await;
    for page in ["jobs", "jobs/shop"] {
        visitor.get(page).await.is(200, "Version 1 is deployed here, but has failed in region");
    }
    change(&visitor, "jobs/shop", &east, "deployment-unblock").await;
    assert_eq!(east.get(0, "/v1/job/shop/deployment").await.unwrap()["Status"], "successful");

    let asked = visitor.get("jobs/shop?confirm=job-stop-everywhere").await;
    asked.is(200, "Stop in all regions?");
    asked.is(200, "drover job stop -global -region east shop");
    visitor.post("jobs/shop", &[("do", "job-stop-everywhere")]).await.is(303, "");
    assert!(!visitor.get("jobs/shop").await.text.contains("Stop in all regions"));
    visitor.post("jobs/shop", &[("do", "job-start")]).await.is(303, "");
    for (region, stopped, count) in [(&east, false, 1), (&west, true, 2)] {
        let copy = region.get(0, "/v1/job/shop").await.unwrap();
        assert_eq!((&copy["Stop"], &copy["TaskGroups"][0]["Count"]), (&json!(stopped), &json!(count)));
    }

    let copy = east.get(0, "/v1/job/shop").await.unwrap();
    for (source, reach) in
        [(copy, "submits it there alone"), (job(["east", "west"]), "its regions: east, west")]
    {
        let plan = [("do", "plan"), ("source", &source.to_string()), ("namespace", "default")];
        visitor.post("jobs/run", &plan).await.is(200, reach);
    }

    process::send(west.pid(0).unwrap(), Signal::Stop).unwrap();
    // A busy machine may let its threads run on for a moment.
    let threads = format!("/proc/{}/task", west.pid(0).unwrap());
    let is_stopped = |thread: std::fs::DirEntry| {
        std::fs::read_to_string(thread.path().join("stat")).is_ok_and(|stat| stat.contains(") T "))
    };
    tests::eventually::eventually("the stop", async || {
        std::fs::read_dir(&threads).unwrap().flatten().all(is_stopped).then_some(()).ok_or("it runs")
    })
    .await;
    // The page does not wait for that region as long as a forwarded request does.
    tokio::select! {
        biased;
        answer = east.get(0, "/v1/job/shop?region=west") => panic!("the page came later than {answer:?}"),
        page = visitor.get("jobs/shop") => {
            page.is(200, ">unreachable<");
        }
    }
}

fn job(order: [&str; 2]) -> Value {
    let regions = order.map(|name| json!({ "Name": name, "Count": if name == "east" { 1 } else { 2 } }));
    let block = json!({ "Regions": regions, "Strategy": { "MaxParallel": 1 } });
    site::job("shop", "service", 0, "exec sleep 900", json!({ "Multiregion": block }))
}

/// The actions that a page offers for its deployment.
fn buttons(page: &str) -> Vec<&'static str> {
    let all = ["Unblock", "Pause", "Resume", "Fail"].into_iter();
    all.filter(|verb| page.contains(&format!(">{verb} deployment<"))).collect()
}

async fn change(visitor: &Visitor, page: &str, region: &Cluster, action: &str) {
    let deployment = region.get(0, "/v1/job/shop/deployment").await.unwrap();
    visitor
        .post(page, &[("do", action), ("deployment", deployment["ID"].as_str().unwrap())])
        .await
        .is(303, "");
}
