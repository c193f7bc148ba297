//! No priority and no port of a team takes a node from the ingress's proxy.

use model::ingress::{NAMESPACE, PROXY_JOB};
use model::job::{NetworkAsk, PortAsk};
use model::{Job, Namespace};
use scheduler::stack::{Choice, PlacementHints, Refused};
use state::{Command, Operation};
use test_cluster::Cluster;

use super::planning::{checked, choose, run};
use super::resources::{job, node};

fn cluster() -> Cluster {
    let mut cluster = checked();
    cluster.add_node(node(1000, 1000));
    let namespace = Namespace { name: NAMESPACE.to_owned(), ..Namespace::default() };
    cluster.apply(Command::Operate { operation: Operation::PutNamespace { namespace: namespace.into() } });
    cluster.configure(|config| config.preemption.service = true);
    cluster
}

fn on_port(mut job: Job, value: u16, ignore_collision: bool) -> Job {
    let port = PortAsk { label: "https".into(), value: value.into(), ignore_collision, ..PortAsk::default() };
    job.task_groups[0].networks = vec![NetworkAsk { reserved_ports: vec![port], ..NetworkAsk::default() }];
    job
}

fn proxy() -> Job {
    on_port(Job { namespace: NAMESPACE.into(), ..job(PROXY_JOB, 1, 600, 10) }, 443, false)
}

fn greedy(id: &str, cpu: i64) -> Job {
    Job { priority: 100, ..job(id, 1, cpu, 10) }
}

fn place(cluster: &mut Cluster, job: &Job) -> Result<Choice, Refused> {
    cluster.submit(job.clone());
    choose(cluster, cluster.state.job(&job.key()).unwrap(), 1, &PlacementHints::default()).0.remove(0)
}

#[test]
fn the_highest_priority_does_not_evict_the_proxy() {
    let mut cluster = cluster();
    run(&mut cluster, &proxy());
    assert_eq!(place(&mut cluster, &greedy("team", 600)).err(), Some(Refused::Exhausted));
}

#[test]
fn the_proxy_takes_back_its_room_only_from_what_was_placed_after_it() {
    let mut cluster = self::cluster();
    cluster.submit(proxy());
    run(&mut cluster, &greedy("later", 600));
    assert_eq!(place(&mut cluster, &proxy()).unwrap().preempted.len(), 1);

    let mut cluster = self::cluster();
    run(&mut cluster, &greedy("earlier", 600));
    assert_eq!(place(&mut cluster, &proxy()).err(), Some(Refused::Exhausted));
}

#[test]
fn the_proxys_port_is_kept_while_it_does_not_run() {
    let mut cluster = cluster();
    assert!(place(&mut cluster, &on_port(greedy("team", 100), 443, false)).is_ok());
    cluster.submit(proxy());
    for ignore_collision in [false, true] {
        assert!(place(&mut cluster, &on_port(greedy("team", 100), 443, ignore_collision)).is_err());
    }
    assert!(place(&mut cluster, &on_port(greedy("team", 100), 8443, false)).is_ok());
    cluster.submit(Job { node_pool: "default".into(), datacenters: vec!["edge".into()], ..proxy() });
    assert!(place(&mut cluster, &on_port(greedy("team", 100), 443, false)).is_ok(), "no proxy belongs here");
}
