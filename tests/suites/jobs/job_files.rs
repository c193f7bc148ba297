//! Job files reach the servers intact, and the CLI reports them correctly.

use serde_json::{Value, json};
use tests::cluster::Cluster;

use crate::setups::cluster::cluster;
use crate::setups::shell::{command, prints, run};

async fn request(cluster: &Cluster, arguments: &str) -> Value {
    let output = command(cluster, &format!("job run -output {arguments}")).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

#[tokio::test]
async fn blocks_of_a_job_reach_its_groups() {
    let cluster = cluster(1, 0).await;
    run(&cluster, "job run -detach reschedule-of-the-job.nomad.hcl", 0).await;
    let group = &cluster.get(0, "/v1/job/jlevel").await.unwrap()["TaskGroups"][0];
    assert_eq!(group["ReschedulePolicy"]["Unlimited"], false);
    assert_eq!(group["Migrate"]["MaxParallel"], 3);

    cluster.put(0, "/v1/jobs", &request(&cluster, "blocks-on-two-levels.nomad.hcl").await).await.unwrap();
    let group = &cluster.get(0, "/v1/job/levels").await.unwrap()["TaskGroups"][0];
    assert_eq!(group["ReschedulePolicy"]["Delay"], 11_000_000_000_i64);
    assert_eq!(group["ReschedulePolicy"]["DelayFunction"], "constant");
    assert_eq!((&group["Update"]["Canary"], &group["Update"]["MaxParallel"]), (&json!(2), &json!(4)));

    let group = &request(&cluster, "rare-fields.nomad.hcl").await["Job"]["TaskGroups"][0];
    assert_eq!(group["Tasks"][0]["LogConfig"]["Enabled"], false);
    assert_eq!(group["Tasks"][0]["Config"]["large"], 9_007_199_254_740_993_i64);
    let resources = &group["Services"][0]["Connect"]["SidecarTask"]["Resources"];
    assert_eq!(
        (&resources["NUMA"]["Affinity"], &resources["Networks"][0]["MBits"]),
        (&json!("none"), &json!(5))
    );
}

#[tokio::test]
async fn an_unchanged_scaling_policy_has_no_diff() {
    let cluster = cluster(1, 0).await;
    let mut body = request(&cluster, "scaling-unchanged.nomad.hcl").await;
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
    body["Diff"] = json!(true);
    assert_eq!(cluster.put(0, "/v1/job/plainscale/plan", &body).await.unwrap()["Diff"]["Type"], "None");
}

#[tokio::test]
async fn hcl_as_json_is_a_job_file_and_a_poststop_sidecar_is_refused() {
    let cluster = cluster(1, 0).await;
    run(&cluster, "job validate hcl-as-json.json", 0).await;
    prints(&cluster, "job plan hcl-as-json.json", 1, "+ Job: \"jsonish\"").await;
    run(&cluster, "job run -detach hcl-as-json.json", 0).await;
    prints(&cluster, "job validate poststop-sidecar.nomad.hcl", 1, "cannot be a sidecar").await;
}

#[tokio::test]
async fn the_last_value_of_a_variable_wins() {
    let cluster = cluster(1, 0).await;
    let (flag, file) = ("-var=colour=cli", "-var-file=variables-order.vars");
    for (version, first, last, colour, flags) in
        [(0, flag, file, "from-file", None), (1, file, flag, "cli", Some("cli"))]
    {
        let advice = format!("{first} {last} variables-order.nomad.hcl");
        prints(&cluster, &format!("job plan {advice}"), 1, &advice).await;
        run(&cluster, &format!("job run -detach {first} {last} variables-order.nomad.hcl"), 0).await;
        let job = cluster.get(0, "/v1/job/painted").await.unwrap();
        assert_eq!(job["TaskGroups"][0]["Tasks"][0]["Env"]["COLOUR"], colour);
        let source = cluster.get(0, &format!("/v1/job/painted/submission?version={version}")).await.unwrap();
        assert_eq!(source["VariableFlags"]["colour"].as_str(), flags);
    }
}

#[tokio::test]
async fn templates_of_the_command_line_format_as_in_go() {
    let cluster = cluster(1, 0).await;
    run(&cluster, "job run -detach hcl-as-json.json", 0).await;
    let template = r#"{{printf "%.4s|%-8s|%04d|%x" .ID .ID .Priority "hi"}}|{{slice .ID 1 3}}|{{html "<"}}"#;
    let output = command(&cluster, "job inspect -t").args([template, "jsonish"]).output().await.unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "json|jsonish |0050|6869|so|&lt;\n", "{output:?}");
}

#[tokio::test]
async fn a_locked_variable_is_refused_because_of_its_lock() {
    let cluster = cluster(1, 0).await;
    cluster.put(0, "/v1/var/held?lock-acquire", &json!({ "Lock": { "TTL": "5m" } })).await.unwrap();
    prints(&cluster, "var put -force held a=b", 1, "the variable is locked").await;
}
