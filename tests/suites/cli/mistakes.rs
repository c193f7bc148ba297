//! What users type by mistake or from habit: a node's name for its ID, and a job for an allocation.

use crate::setups::agent::{Agent, eventually, job};

#[test]
fn a_node_is_found_by_its_name() {
    let agent = Agent::with_node(&["-dev", "-node=worker"], "");
    let run = |line: &str| agent.run(&line.split(' ').collect::<Vec<_>>());
    let id = agent.get("/v1/nodes")[0]["ID"].as_str().unwrap().to_owned();
    for line in
        ["node status worker", "status worker", "ui -show-url worker", "node eligibility -disable worker"]
    {
        assert!(run(line).ok().contains(&id[..8]), "{line}");
    }
    run("node meta apply -node-id=worker rack=r2").ok();
    assert!(run("node meta read -node-id=worker").ok().contains("r2"));
    agent.file("volume.hcl", "type = \"host\"\nname = \"uploads\"\nplugin_id = \"mkdir\"\n");
    run("node eligibility -enable worker").ok();
    run("volume create volume.hcl").ok();
    assert!(run("volume status -type=host -node=worker").ok().contains("uploads"));
    assert!(run("volume status -plugin-id=mkdir").ok().contains("uploads"));
    assert!(!run("volume status -plugin-id=other").ok().contains("uploads"));
    for flag in ["drain", "lost-node", "like"] {
        run(&format!("operator whatif -{flag}=worker")).ok();
    }
    assert_eq!(
        run("node drain -enable wroker").failed(1),
        "No node has the ID or name \"wroker\". Did you mean \"worker\"?\n"
    );
    run("node drain -enable -detach -yes worker").ok();
    agent.wait_for_log("a node's drain is complete");
    assert!(agent.log().lines().any(|line| line.contains("drain is complete") && line.contains("worker")));
}

#[test]
fn a_job_in_the_place_of_an_allocation_is_pointed_out() {
    let agent = Agent::with_node(&["-dev"], "");
    // The servers take the second ID for the prefix of an allocation's, and reject the first.
    for id in ["example", "decade"] {
        agent.submit(&job(id, "batch", "true", ""));
        let mistake = format!("{id:?} is a job, not an allocation.");
        assert_eq!(
            agent.run(&["alloc", "logs", id]).failed(1),
            format!("{mistake} Write `-job {id}` to use one of its allocations.\n")
        );
        assert_eq!(
            agent.run(&["alloc", "status", id]).failed(1),
            format!("{mistake} `drover job allocs {id}` lists its allocations.\n")
        );
    }
}

#[test]
fn an_option_after_the_job_takes_effect_unless_it_is_misspelt() {
    let agent = Agent::with_node(&["-dev"], "");
    agent.submit(&job("web", "batch", "true", ""));
    for words in [&["web", "-namespce=dev"][..], &["web", "--dry-run"], &["-yes", ""]] {
        agent.run(&[&["job", "stop"], words].concat()).failed(1);
    }
    assert_eq!(agent.get("/v1/job/web")["Stop"], false);
    agent.run(&["job", "stop", "web", "-purge", "-detach"]).ok();
    assert!(agent.get("/v1/job/web").is_null());
}

#[test]
fn the_command_that_a_plan_prints_can_be_pasted() {
    let agent = Agent::with_node(&["-dev"], "");
    agent.run(&["namespace", "apply", "dev"]).ok();
    agent.file("my job.json", &job("web", "batch", "true", ""));
    let printed = agent.run(&["job", "plan", "-namespace=dev", "-json", "my job.json"]).text();
    assert!(printed.contains("job run -check-index 0 -namespace=dev -json 'my job.json'\n"), "{printed}");
}

#[test]
fn habits_from_other_commands_work_or_get_a_true_answer() {
    let agent = Agent::with_node(&["-dev"], "");
    let run = |line: &str| agent.run(&line.split(' ').collect::<Vec<_>>());
    for path in ["/v1/vars", "/v1/scaling/policies"] {
        let answer = ureq::get(format!("{}{path}", agent.address)).call().unwrap();
        assert_eq!(answer.headers()["x-nomad-index"], "1", "{path}");
    }
    agent.submit(&job("web", "batch", "sleep 600", ""));
    run("job wait -timeout=2m web").ok();
    assert!(run("job wait -timeout=-1s web").failed(1).contains("the time is negative"));
    assert_eq!(
        run("job revert web 0").failed(1),
        "Job \"web\" is at version 0 already. `drover job history web` lists its versions.\n"
    );
    let node = run("node status -self -stats").ok();
    assert!(node.contains("\nCPU Stats\nCPU ") && node.contains("\nMemory Stats\nTotal "), "{node}");
    let id = agent.get("/v1/allocations")[0]["ID"].as_str().unwrap().to_owned();
    let detailed =
        |flag: &str| run(&format!("alloc status {flag} {id}")).ok().contains("\nCPU Stats\nPercent ");
    eventually("the figures of the task", || detailed("-stats").then_some(()));
    assert!(!detailed("-verbose"));
}

#[test]
fn a_full_disk_a_closed_pipe_and_a_foreign_environment_do_no_harm() {
    let (dir, program) = (tempfile::tempdir().unwrap(), tests::bin());
    let script = r#"
        "$0" job init >/dev/null && OTHER=$(printf 'caf\351') "$0" job run -output example.nomad.hcl >/dev/null; echo $?
        mkfifo pipe; exec 3<>pipe 4>pipe 3<&-; "$0" job stop -bogus web >&4 2>/dev/null; echo $?
        { echo 'job "a" {'; seq -f 'k%g=1' 100 160; echo '}'; } >a.hcl; cp a.hcl before
        trap '' XFSZ; ulimit -f 1
        "$0" fmt a.hcl >/dev/null 2>&1; echo $?; cmp a.hcl before
        "$0" job init new.hcl 2>/dev/null; echo $? new*
    "#;
    let output =
        std::process::Command::new("sh").args(["-c", script]).arg(program).current_dir(&dir).output();
    assert_eq!(String::from_utf8(output.unwrap().stdout).unwrap(), "0\n1\n1\n1 new*\n");
}

#[test]
fn merges_at_the_same_time_keep_every_key() {
    const WRITERS: usize = 12;
    let agent = Agent::with_node(&["-dev"], "");
    let merge = |item: &str| agent.run(&["var", "put", "-merge", "-out=none", "shop", item]).ok();
    assert!(merge("first=1").starts_with("Created variable"));
    std::thread::scope(|scope| {
        for writer in 0..WRITERS {
            scope.spawn(move || assert!(merge(&format!("key{writer}=1")).starts_with("Updated variable")));
        }
    });
    agent.run(&["var", "put", "-merge", "-check-index=1", "shop", "late=1"]).failed(1);
    assert_eq!(agent.get("/v1/var/shop")["Items"].as_object().unwrap().len(), WRITERS + 1);
}
