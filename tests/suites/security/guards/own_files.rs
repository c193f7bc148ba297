//! An isolated task gets the machine's directories without the agent's own files in them.

use crate::nodes::hosts::can;
use crate::setups::agent::Agent;

const JOB: &str = r#"job "reads" {
  type = "batch"
  group "g" {
    task "t" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "cd /machine; echo $(cat public agent.log; ls state) end"]
      }
    }
  }
}"#;

#[test]
fn an_exec_task_does_not_get_the_agents_own_files() {
    if !can("[ $(id -u) = 0 ]") {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("public"), "public").unwrap();
    let usual =
        ["/bin", "/etc", "/lib", "/lib64", "/usr"].map(|path| format!("{path:?} = {path:?}\n")).concat();
    let at = dir.path().display();
    let config = format!(
        "log_file = \"{at}/agent.log\"\nclient {{\nstate_dir = \"{at}/state\"\nchroot_env {{\n{usual}\"{at}\" = \"/machine\"\n}}\n}}"
    );
    let agent = Agent::with_node(&["-dev"], &config);
    agent.submit(JOB);
    assert_eq!(agent.output("reads", 1), "public end\n");
}
