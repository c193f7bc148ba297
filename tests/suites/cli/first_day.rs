//! A newcomer's mistakes are named before anything stops, and each message has the next step.

use std::io::{Read, Write};

use serde_json::{Value, json};

use crate::setups::agent::{Agent, Done, drover, eventually};

const FAILS_AT_ONCE: &str = "restart {\n attempts = 0\n mode = \"fail\"\n}\nupdate {\n min_healthy_time = \"1s\"\n healthy_deadline = \"8s\"\n progress_deadline = \"9s\"\n}";
const ROOT: &str = "11111111-1111-1111-1111-111111111111";

/// The option `command` is on line 6.
fn web(script: &str, task: &str, group: &str) -> String {
    format!(
        "job \"web\" {{\ngroup \"g\" {{\ntask \"t\" {{\ndriver = \"raw_exec\"\nconfig {{\ncommand = \"/bin/sh\"\n\
         args = [\"-c\", {script:?}]\n}}\n{task}\n}}\n{group}\n}}\n}}\n"
    )
}

fn run(agent: &Agent, line: &str) -> Done {
    agent.run(&Vec::from_iter(line.split(' ')))
}

#[track_caller]
fn says(done: Done, exit: i32, words: &str) -> String {
    let said = done.text() + &done.errors();
    assert!(
        done.exit() == Some(exit) && said.contains(words),
        "not {exit} and {words:?}, but {:?}: {said}",
        done.exit()
    );
    said
}

fn page(agent: &Agent, path: &str) -> String {
    ureq::get(format!("{}/ui/{path}", agent.address)).call().unwrap().body_mut().read_to_string().unwrap()
}

fn at_terminal(agent: &Agent, answer: &str) -> String {
    typed(agent, "job run -detach web.hcl", answer)
}

fn typed(agent: &Agent, line: &str, answer: &str) -> String {
    let (mut keyboard, terminal) = pty_process::blocking::open().unwrap();
    let command = pty_process::blocking::Command::new(tests::bin()).args(line.split(' '));
    let mut child =
        command.env("NOMAD_ADDR", &agent.address).current_dir(agent.dir.path()).spawn(terminal).unwrap();
    writeln!(keyboard, "{answer}").unwrap();
    let mut shown = Vec::new();
    // A terminal ends with an error.
    let _ = keyboard.read_to_end(&mut shown);
    child.wait().unwrap();
    String::from_utf8(shown).unwrap()
}

#[test]
fn a_misspelled_option_stops_nothing_unless_the_user_insists() {
    let (agent, good) = (Agent::with_node(&["-dev"], ""), web("exec sleep 600", "", ""));
    agent.file("web.hcl", &good);
    run(&agent, "job run -strict -detach web.hcl").ok();
    eventually("its start", || agent.get("/v1/job/web/allocations")[0]["ClientStatus"] == "running");
    agent.file(
        "web.hcl",
        &web("exec sleep 600", "affinity {\n attribute = \"${node.class}\"\n value = \"a\"\n}", ""),
    );
    says(run(&agent, "job plan web.hcl"), 0, "(forces in-place update)");

    agent.file("web.hcl", &web("true", "", "update { canary = 1 }").replace("command", "comand"));
    assert!(!run(&agent, "job plan -json-output web.hcl").text().contains("StoppedInVain"));
    agent.file("web.hcl", &good.replace("command", "comand"));
    let warning = r#"web.hcl:6: Task "t" of group "g" cannot start: raw_exec: unknown option "comand"; did you mean "command"?"#;
    for (command, exit) in [
        ("validate", 0),
        ("validate -address=http://127.0.0.1:1", 0),
        ("validate -strict", 1),
        ("plan", 1),
        ("plan -strict", 255),
        ("run -strict", 1),
    ] {
        says(run(&agent, &format!("job {command} web.hcl")), exit, warning);
    }
    assert!(at_terminal(&agent, "n").contains("would stop 1 running allocation."));
    assert_eq!(agent.get("/v1/job/web")["Version"], 0);
    at_terminal(&agent, "y");
    assert_eq!(agent.get("/v1/job/web")["Version"], 1);
    says(run(&agent, "job run -detach web.hcl"), 0, warning);
}

#[test]
fn a_crash_shows_its_last_lines_and_the_way_to_try_again() {
    let agent = Agent::with_node(&["-dev"], "");
    let script = format!("echo out; ls {}/database && exec sleep 600", agent.dir.path().display());
    agent.file("web.hcl", &web(&script, "", FAILS_AT_ONCE));
    says(run(&agent, "job run web.hcl"), 1, "No such file");
    says(run(&agent, "job explain web"), 0, "No such file");
    eventually("the lines on the page", || page(&agent, "jobs/web").contains("No such file"));
    assert!(!agent.get("/v1/job/web/allocations").to_string().contains("No such file"));
    let logs = run(&agent, "job logs web");
    assert!(logs.errors().contains("No such file") && logs.ok().ends_with("out\n"));
    assert!(run(&agent, "job logs -stderr web").ok().contains("No such file"));
    agent.file("database", "");
    says(run(&agent, "job run web.hcl"), 1, "`drover job run -force`");
    run(&agent, "job run -force -detach web.hcl").ok();
    eventually("its start", || agent.get("/v1/job/web/summary")["Summary"]["g"]["Running"] == 1);
}

#[test]
fn a_failing_check_is_told_and_the_pages_show_what_is() {
    let agent = Agent::with_node(&["-dev"], "");
    let service = "network {\n port \"http\" {}\n}\nservice {\n port = \"http\"\n check {\n type = \"tcp\"\n interval = \"1s\"\n timeout = \"1s\"\n}\n}";
    agent.file("web.hcl", &web("exec sleep 600", "", &format!("{FAILS_AT_ONCE}\n{service}")));
    says(run(&agent, "job run web.hcl"), 1, "refused");
    let overview = page(&agent, "jobs/web");
    for part in ["0/1", "1 unhealthy", "class=\"address\">127.0.0.1:", "/ui/manual/index.html"] {
        assert!(overview.contains(part), "{part}: {overview}");
    }
    let task = json!({"Name": "t", "Driver": "docker", "Config": {"image": "shop:7"}});
    agent.submit(
        &json!({"ID": "shop", "TaskGroups": [{"Name": "g", "Count": 0, "Tasks": [task]}]}).to_string(),
    );
    assert!(page(&agent, "jobs/shop").contains("shop:7"));
    assert!(page(&agent, "servers").contains(&format!(">{}<", runtime::DROVER_VERSION)));
    agent.file("volume.hcl", "type = \"host\"\nname = \"uploads\"\nplugin_id = \"mkdir\"\n");
    run(&agent, "volume create volume.hcl").ok();
    eventually("the volume's status", || page(&agent, "storage").contains(">ready<"));
    assert!(page(&agent, "manual/index.html").contains("deploy/book"));
}

#[test]
fn an_installed_server_shows_the_book_and_no_other_file() {
    let prefix = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let (program, book) = (prefix.path().join("bin/drover"), prefix.path().join("share/doc/drover/book"));
    std::fs::create_dir(prefix.path().join("bin")).and(std::fs::create_dir_all(&book)).unwrap();
    std::fs::hard_link(tests::bin(), &program).unwrap();
    std::fs::write(book.join("index.html"), "the book")
        .and(std::fs::write(book.join("../other"), ""))
        .unwrap();
    let agent = Agent::start_under(
        &["sh", "-c", "shift; exec \"$0\" \"$@\"", program.to_str().unwrap()],
        &["-dev"],
        "",
    );
    assert_eq!(page(&agent, "manual/index.html"), "the book");
    for path in ["../other", "%2E%2E/other", "..%2Fother", "%2Fetc%2Fpasswd", "/etc/passwd"] {
        assert!(ureq::get(format!("{}/ui/manual/{path}", agent.address)).call().is_err(), "{path}");
    }
}

#[test]
fn a_variable_that_a_task_cannot_use_is_named_and_a_key_is_changed_alone() {
    let agent = Agent::start(&["-dev"], "acl { enabled = true }");
    agent.file("root", ROOT);
    eventually("the first token", || run(&agent, "acl bootstrap root").exit() == Some(0));
    says(run(&agent, "job status"), 1, "Set NOMAD_TOKEN");
    let as_root = |command: &str, rest: &str| run(&agent, &format!("{command} -token={ROOT} {rest}"));
    let reading = |path: &str| {
        agent.file(
            "web.hcl",
            &web(
                "echo ${secret.s.pasword}",
                &format!("secret \"s\" {{\n provider = \"nomad\"\n path = {path:?}\n}}"),
                "",
            ),
        )
    };
    reading("nomad/jobs/web");
    says(as_root("job validate", "web.hcl"), 0, "will wait for the variable");
    as_root("var put", "nomad/jobs/web password=a old=b").ok();
    says(as_root("job validate", "web.hcl"), 0, "did you mean \"password\"");
    agent.file("reader.hcl", "namespace \"default\" { capabilities = [\"read-job\"] }");
    as_root("acl policy apply", "anonymous reader.hcl").ok();
    run(&agent, "job validate -strict web.hcl").ok();

    says(as_root("var put", "nomad/jobs/web user=c"), 1, "removes [\"old\", \"password\"]");
    as_root("var put", "-merge nomad/jobs/web user=c old=").ok();
    let stored: Value = serde_json::from_str(&as_root("var get", "-out=json nomad/jobs/web").ok()).unwrap();
    assert_eq!(stored["Items"], json!({"password": "a", "user": "c"}));
    as_root("var put", "-merge shop/db pasword=a").ok();

    reading("shop/db");
    says(as_root("job run", "-detach web.hcl"), 0, "web.hcl:11: Task \"t\" of group \"g\": it may not read");
    eventually("the node's reason", || {
        as_root("job explain", "web").text().contains("may not read this path")
    });
    agent.file("web.hcl", &web("ls /absent", "", FAILS_AT_ONCE));
    says(as_root("job run", "web.hcl"), 1, "No such file");
    assert!(!says(run(&agent, "job explain web"), 0, "Exit Code").contains("No such file"));
}

#[test]
fn habits_from_other_tools_get_the_right_word() {
    let agent = Agent::with_node(&["-dev"], "");
    for (text, hint) in [
        ("services:\n  web:\n    image: 'a'\n".to_owned(), "a Compose file"),
        (web("", "", "replicas = 2"), "write count"),
        (web("", "user = var.who", ""), "variable \"who\""),
        (web("", "", "restart { mode = \"always\" }"), "mode = \"delay\""),
        (web("", "count = 2", ""), "count belongs in the block job.group"),
        (web("", "image = \"a\"", ""), "job.group.task.config"),
        (web("", "resources { memory = \"2Gi\" }", ""), "memory = 2048"),
        (web("", "resources { cpu = 0.5 }", ""), "MHz"),
    ] {
        agent.file("web.hcl", &text);
        says(run(&agent, "job run web.hcl"), 1, hint);
    }
    for (line, exit, meant) in
        [("deploy", 127, "job run"), ("ps", 127, "job status"), ("job rollback", 1, "job revert")]
    {
        says(run(&agent, line), exit, &format!("Did you mean \"drover {meant}\""));
    }
    says(run(&agent, "job run -d web.hcl"), 1, "-detach?");
    says(run(&agent, "logs --tail 10 web"), 1, "-tail -n=10");
    agent.file("web.hcl", "job \"web\" {\n task \"t\" {}\n}\n");
    assert!(at_terminal(&agent, "").contains("Hint: write driver"));
    agent.file("web.hcl", &web("echo once", "", "restart { delay = \"5m\" }"));
    run(&agent, "job run -detach web.hcl").ok();
    eventually("the hint", || run(&agent, "job explain web").ok().contains("type = \"batch\""));
    says(run(&agent, "job logs web"), 0, "once");
    says(run(&agent, "job logs -task=x web"), 1, "under that -task");
    assert!(typed(&agent, "job stop web.hcl", "").contains("Hint: a job's ID"));
    let mut misled = drover(agent.dir.path());
    says(
        Done(
            misled
                .args(["job", "status", "-address", &agent.address])
                .env("DROVER_ADDR", "a")
                .output()
                .unwrap(),
        ),
        0,
        "called NOMAD_ADDR",
    );
    if crate::nodes::hosts::can("unshare --net ip link set lo up") {
        let mut alone = crate::setups::agent::drover_under(
            &["unshare", "--net", "sh", "-c", "ip link set lo up; exec \"$0\" status"],
            agent.dir.path(),
        );
        says(Done(alone.output().unwrap()), 1, "Set NOMAD_ADDR");
    }
    let body = json!({"JobHCL": "variable \"p\" { default = 1 }\njob \"a\" { priority = var.p }", "VariableFlags": {"p": "7"}});
    let mut parsed = ureq::put(format!("{}/v1/jobs/parse", agent.address)).send(body.to_string()).unwrap();
    assert!(parsed.body_mut().read_to_string().unwrap().contains("\"Priority\":7"));
}

#[test]
fn a_validation_without_an_agent_says_what_it_left_out() {
    let agent = Agent::with_node(&["-dev"], "");
    let offline = "job validate -address=http://127.0.0.1:1 web.hcl";
    agent.file("web.hcl", &web("true", "", ""));
    assert!(typed(&agent, offline, "").contains("not checked against a cluster"));
    says(run(&agent, offline), 0, "Driver configuration not validated");
    agent.file("web.hcl", &web("true", "", "").replace("args", "arsg"));
    assert!(says(run(&agent, offline), 0, "not checked against a cluster").contains("arsg"));
}
