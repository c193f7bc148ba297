//! Tests of the demo's overview with fixed data.

use super::*;
use api::deployments::GroupDeployment;

fn overview() -> Overview {
    let server = |name: &str, leads| ServerView {
        name: name.to_owned(),
        http: "127.0.0.1:1".to_owned(),
        pid: Some(7),
        answers: true,
        leads,
    };
    let node = |name: &str| NodeStub {
        id: format!("{name}-0-0"),
        name: name.to_owned(),
        status: "ready".into(),
        ..NodeStub::default()
    };
    Overview {
        servers: vec![server("s1", false), server("s2", true), server("s3", false)],
        clients: BTreeMap::from([("n1".to_owned(), Some(8)), ("n2".to_owned(), None)]),
        nodes: vec![node("n1"), node("n2")],
        ..Overview::default()
    }
}

fn alloc(job: &str, status: &str) -> AllocStub {
    AllocStub {
        job_id: job.to_owned(),
        client_status: status.into(),
        node_id: "n1-0-0".to_owned(),
        ..AllocStub::default()
    }
}

#[test]
fn jobs_are_registered_through_a_follower_once_the_cluster_is_ready() {
    let mut overview = overview();
    assert!(overview.is_ready());
    // The second client agent does not run, so the first one is needed.
    assert_eq!((overview.leader_to_spare(), overview.client_to_spare()), (Some(7), None));
    assert_eq!(overview.follower().map(|(name, _)| name).as_deref(), Some("s1"));
    overview.nodes[1].status = "down".into();
    assert!(!overview.is_ready());
    overview.nodes[1].status = "ready".into();
    overview.servers[1].leads = false;
    assert!(!overview.is_ready());
}

#[test]
fn all_is_done_when_the_service_is_deployed_and_the_batch_job_complete() {
    let mut overview = overview();
    let group = GroupDeployment { desired_total: 2, healthy_allocs: 1, ..GroupDeployment::default() };
    overview.deployment = Some(Deployment {
        status: "running".into(),
        task_groups: BTreeMap::from([("counters".to_owned(), group)]),
        ..Deployment::default()
    });
    overview.allocs = vec![
        alloc(jobs::SERVICE, "running"),
        alloc(jobs::SERVICE, "running"),
        alloc(jobs::BATCH, "complete"),
    ];
    assert!(!overview.is_done());
    if let Some(deployment) = &mut overview.deployment {
        deployment.status = "successful".into();
    }
    // The allocation is complete, but the job is not dead yet.
    assert!(!overview.is_done());
    let (id, status) = (jobs::BATCH.to_owned(), "dead".into());
    overview.jobs = vec![JobStub { id, status, ..JobStub::default() }];
    assert!(overview.is_done());
    overview.allocs.pop();
    assert!(!overview.is_done());
}

#[test]
fn stopped_agents_are_listed() {
    let mut overview = overview();
    overview.servers[0].pid = None;
    overview.servers[2].answers = false;
    let states: Vec<String> = overview.server_rows().into_iter().skip(1).map(|row| row[3].clone()).collect();
    assert_eq!(states, ["stopped", "leader", "does not answer"]);
    assert_eq!(overview.node_rows()[2], ["n2", "n2-0-0", "", "ready", "0"]);
}

#[test]
fn experiments_are_told_in_sentences() {
    let mut overview = overview();
    overview.allocs = vec![AllocStub { node_name: "n1".to_owned(), ..alloc(jobs::SERVICE, "running") }; 2];
    overview.nodes[1].status = "down".into();
    let said = |overview: &Overview| Vec::from_iter(overview.facts().into_values()).join(" ");
    assert_eq!(
        said(&overview),
        "n2 has stopped. s2 leads. The node n1 is ready. The node n2 is down. demo-service has 2 running, on n1."
    );
    (overview.servers[0].pid, overview.servers[2].pid) = (None, None);
    assert!(said(&overview).contains("s1 runs again. s3 runs again. s2 leads."), "they were started by hand");
    (overview.servers[0].answers, overview.servers[2].answers) = (false, false);
    assert!(said(&overview).contains("s1 has stopped. s3 has stopped. Too few servers are left"));
}

#[test]
fn the_hints_ask_a_server_that_they_do_not_suggest_to_kill() {
    let mut overview = overview();
    (overview.servers[0].leads, overview.servers[1].leads) = (true, false);
    assert_eq!(overview.contact().map(|(name, _)| name), Some("s2"));
    overview.servers[1..].iter_mut().for_each(|server| (server.pid, server.answers) = (None, false));
    assert_eq!(overview.contact().map(|(name, _)| name), Some("s1"));
    assert!(overview.has_stopped("s2") && !overview.has_stopped("s1"));
}
