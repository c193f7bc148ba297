//! Services and tasks log in to a stand-in for Consul, and out again.

use super::stand_in::{Site, StandIn};
use super::{run_job, template, wait_for_event, wait_for_file};
use crate::setups::agent::{Agent, eventually};

const WHO: &str = "{{ key `who` }}";

fn identity_of_task(audience: &str) -> String {
    format!("identity {{\n name = \"consul_default\"\n aud = [{audience:?}]\n }}\n{}", template(WHO))
}

fn service(name: &str, audience: &str) -> String {
    format!("service {{\n name = {name:?}\n identity {{ aud = [{audience:?}] }}\n }}\n")
}

fn wait_for_registrar(consul: &StandIn, service: &str, who: &str) {
    eventually(who, || consul.registrar_of(service).is_some_and(|found| found == who));
}

#[test]
fn tokens_outlast_the_agent_and_end_with_their_allocation() {
    let consul = StandIn::start();
    let site = Site::start(&format!(
        r#"consul {{
          address = "{}"
          auto_advertise = false
          service_identity {{}}
          task_identity {{ aud = ["for-tasks"]  file = true }}
        }}"#,
        consul.address
    ));
    let own = r#"consul {
      token = "of-the-agent"  auto_advertise = false  service_auth_method = "services"  task_auth_method = "tasks"
    }
    "#;
    let (server, mut node) = (&site.server, site.start_node(own));
    server.wait_for_node();
    run_job(server, "app", "consul {}\nservice { name = \"web-${NOMAD_JOB_NAME}\" }", &template(WHO));
    run_job(server, "plain", "", &template(WHO));
    run_job(server, "refused", &service("refused", "elsewhere"), &identity_of_task("elsewhere"));
    wait_for_file(server, "app", "tasks for-tasks app t -");
    wait_for_file(server, "plain", "nobody");
    wait_for_registrar(&consul, "web-app", "services consul.io app - web-app");
    wait_for_event(server, "refused", "cannot log in with the identity consul_default");
    node.wait_for_log("cannot log a service in to Consul; retrying");
    assert_eq!(consul.registrar_of("refused"), None);
    let script = "test -s secrets/nomad_consul_default.jwt && echo $CONSUL_TOKEN $CONSUL_HTTP_TOKEN $(cat secrets/consul_token)";
    let seen = eventually("the task", || {
        Some(server.run(&["alloc", "exec", "-job", "app", "sh", "-c", script]).text())
            .filter(|text| !text.is_empty())
    });
    let seen: Vec<&str> = seen.split_whitespace().collect();
    assert_eq!(seen, [seen[0]; 3]);
    assert_eq!(consul.state.lock().tokens[seen[0]]["nomad_task"], "t");
    assert!(!node.log().contains("secret-of-login"));

    node.kill();
    consul.state.lock().services.clear();
    node = site.start_node(&format!("{own}client {{ template {{ use_client_consul_token = true }} }}"));
    wait_for_registrar(&consul, "web-app", "services consul.io app - web-app");
    wait_for_file(server, "plain", "agent");
    wait_for_file(server, "app", "tasks for-tasks app t -");
    assert_eq!(consul.state.lock().logins, 2);

    consul.state.lock().broken = Some("acl/logout");
    server.run(&["job", "stop", "-detach", "app"]).ok();
    eventually("a logout that fails", || consul.state.lock().failures > 0);
    assert_eq!(consul.registrar_of("web-app"), None);
    node.kill();
    consul.state.lock().broken = None;
    let _node = site.start_node(own);
    eventually("the logouts", || consul.state.lock().tokens.is_empty());
}

#[test]
fn without_identities_on_the_servers_the_agents_token_serves_all_who_do_not_log_in() {
    let consul = StandIn::start();
    let config = format!("consul {{ address = \"{}\"  token = \"of-the-agent\" }}", consul.address);
    let agent = Agent::with_node(&["-dev"], &config);
    run_job(&agent, "plain", "consul {}\nservice { name = \"plain\" }", &template(WHO));
    run_job(&agent, "refused", &service("refused", "elsewhere"), &identity_of_task("elsewhere"));
    run_job(&agent, "own", "", &(service("own", "a") + &identity_of_task("b")));
    for job in ["plain", "refused"] {
        wait_for_file(&agent, job, "agent");
        wait_for_registrar(&consul, job, "agent");
    }
    wait_for_event(&agent, "refused", "Consul Login Failed");
    wait_for_file(&agent, "own", "nomad-workloads b own t -");
    wait_for_registrar(&consul, "own", "nomad-workloads a own - own");

    // Consul loses everything, and the task's next start finds that out.
    consul.state.lock().tokens.clear();
    consul.state.lock().services.clear();
    let alloc = agent.get("/v1/job/own/allocations")[0]["ID"].clone();
    agent.run(&["alloc", "restart", alloc.as_str().unwrap()]).ok();
    wait_for_registrar(&consul, "own", "nomad-workloads a own - own");
    assert_eq!(consul.state.lock().tokens.len(), 2);
}
