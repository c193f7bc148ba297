//! What a task gets from its node, and what it must not get.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};

use serde_json::json;
use tests::eventually::eventually;

use crate::setups::job_file::{CHECK, NEVER, NO_RESTART, block, of_type, only_on, service, update};
use crate::setups::site::Site;

/// The shell would change its own signals, so other programs show theirs.
const SHOW: &str = "grep -E 'Sig(Blk|Ign)' /proc/self/status; cat /proc/self/oom_score_adj /proc/self/limits; \
                    ls /proc/self/fd; echo notify=$NOTIFY_SOCKET end";

pub(crate) fn is_root() -> bool {
    require::require("root", nix::unistd::geteuid().is_root())
}

pub(crate) fn executable(site: &Site, name: &str, text: &str) -> String {
    site.write(name, text);
    fs::set_permissions(site.file(name), fs::Permissions::from_mode(0o755)).unwrap();
    site.file(name)
}

#[tokio::test]
async fn tasks_and_their_commands_are_alike_under_two_agents_that_were_started_very_differently() {
    if !is_root() {
        return;
    }
    let mut site = Site::start(0).await;
    for _ in 0..2 {
        site.add_node(&block("task_rlimits", r#"core = "4096:8192""#)).await;
    }
    let odd = format!(
        "#!/bin/bash\ntrap '' QUIT TSTP XFSZ; ulimit -S -n 700 -s 4000 -t 9000 -v 900000000; echo 300 >/proc/self/oom_score_adj\n\
         NOTIFY_SOCKET=@nowhere exec env --block-signal=USR2 {} \"$@\" 9</dev/null\n",
        tests::bin().display()
    );
    let odd = executable(&site, "odd", &odd);
    site.cluster.stop(2).await.unwrap();
    site.cluster.set_program(2, odd.as_ref());
    site.cluster.spawn(2).unwrap();
    let (show, mut shown) = (executable(&site, "show", &format!("#!/bin/sh\n{SHOW}\n")), Vec::new());
    // A task with a user of its own is started by the launcher, and one without is not.
    for (id, node, user) in [("a", 1, ""), ("b", 2, ""), ("c", 2, r#"user = "nobody""#)] {
        site.run(
            &service(id).with(only_on(node)).with_on_task(user).runs(format!("{SHOW}; exec sleep 3600")),
        )
        .await;
        let logs = async || match site.command(&format!("alloc logs -job {id}")).await {
            (0, text) if text.ends_with("end\n") => Ok(text),
            other => Err(other),
        };
        shown.push(eventually("the output", logs).await);
    }
    shown.push(site.command(&format!("alloc exec -i=false -job b {show}")).await.1);
    shown.iter().for_each(|output| assert_eq!(*output, shown[0]));
    let words = Vec::from_iter(shown[0].split_whitespace()).join(" ");
    assert!(
        words.contains("core file size 4096 8192") && words.contains("SigBlk: 0000000000000000"),
        "{words}"
    );

    // A job's own score is there before the task's first child, and in its commands.
    let script = format!("cat /proc/self/oom_score_adj >{} & exec sleep 3600", site.file("score"));
    site.run(&service("d").with_option("oom_score_adj = 500").runs(script)).await;
    site.until("d", "its start", |seen| seen.live().len() == 1).await;
    site.prints("alloc exec -i=false -job d cat /proc/self/oom_score_adj", 0, "500").await;
    assert_eq!(eventually("the score", async || site.words("score").pop().ok_or("none")).await, "500");
}

#[tokio::test]
async fn an_identity_belongs_to_its_user_and_a_task_that_never_ran_has_empty_logs() {
    if !is_root() {
        return;
    }
    let site = Site::start(1).await;
    site.run(&service("web").with_on_task("user = \"nobody\"\nidentity { file = true }")).await;
    let web = site.until("web", "its start", |web| web.live().len() == 1).await.allocs.remove(0).id;
    let token =
        fs::metadata(site.cluster.data_dir(1).join(format!("alloc/{web}/t/secrets/nomad_token"))).unwrap();
    assert_eq!((token.mode() & 0o777, token.uid()), (0o600, 65534));

    let renewed = block("identity", r#"name = "x", aud = ["x"], file = true, ttl = "2s""#);
    let named = "meta { who = \"nobody\" }\nuser = \"${NOMAD_META_who}\"\nidentity { file = true }";
    site.run(&service("named").with_on_task(named).with_on_task(renewed)).await;
    let named = site.until("named", "its start", |seen| seen.live().len() == 1).await.allocs.remove(0).id;
    let secrets = site.cluster.data_dir(1).join(format!("alloc/{named}/t/secrets"));
    let read = || fs::read(secrets.join("nomad_x.jwt")).unwrap();
    let first = read();
    eventually("a renewal", async || (read() != first).then_some(()).ok_or("the first token")).await;
    for name in ["nomad_token", "nomad_x.jwt"] {
        let token = fs::metadata(secrets.join(name)).unwrap();
        assert_eq!((token.mode() & 0o777, token.uid()), (0o600, 65534), "{name}");
    }

    let broken = block("template", r#"data = "{{ nothing }}", destination = "local/x""#);
    site.run(&of_type("batch", "etl").with(NO_RESTART).with(NEVER).with_on_task(broken)).await;
    let etl = site.until("etl", "its failure", |etl| etl.count("failed") == 1).await.allocs.remove(0).id;
    for stream in ["stdout", "stderr"] {
        assert_eq!(
            site.command(&format!("alloc fs {etl} alloc/logs/t.{stream}.0")).await,
            (0, String::new())
        );
    }
    site.prints(&format!("alloc restart {etl}"), 1, "Task not running").await;
}

#[tokio::test]
async fn a_network_knows_its_allocations_directory_and_the_allocation_its_address() {
    if !is_root() {
        return;
    }
    let mut site = Site::start(0).await;
    let result =
        json!({"cniVersion": "1.0.0", "supportedVersions": ["1.0.0"], "ips": [{"address": "172.29.8.2/24"}]});
    executable(
        &site,
        "spy",
        &format!("#!/bin/sh\necho \"$CNI_ARGS\" >>{}\necho '{result}'\n", site.file("args")),
    );
    site.write(
        "lab.conflist",
        &json!({"cniVersion": "1.0.0", "name": "lab", "plugins": [{"type": "spy"}]}).to_string(),
    );
    executable(&site, "loopback", &format!("#!/bin/sh\necho '{result}'\n"));
    site.add_node(&format!("cni_path = {0:?}\ncni_config_dir = {0:?}\n", site.cluster.dir())).await;
    let cni = block("cni", r#"args = { Shared = "${NOMAD_ALLOC_DIR}" }"#);
    site.run(&service("web").with(block("network", &format!("mode = \"cni/lab\", {cni}")))).await;
    let web = site
        .until("web", "its start", |web| web.live().len() + web.count("failed") > 0)
        .await
        .allocs
        .remove(0)
        .id;
    site.prints(&format!("alloc status {web}"), 0, "Tasks are running").await;
    assert_eq!(site.get(&format!("/v1/allocation/{web}")).await["NetworkStatus"]["Address"], "172.29.8.2");
    assert!(site.words("args").concat().contains(&format!("{web}/alloc")), "{:?}", site.words("args"));
    site.prints("job stop web", 0, "").await;
    site.until("web", "its end", |web| web.count("complete") == 1).await;
}

#[tokio::test]
async fn a_template_of_the_groups_own_services_has_sorted_tags_and_does_not_withdraw_them() {
    let site = Site::start(1).await;
    let own = |name: &str| {
        format!("service {{\nname = \"{name}\"\nprovider = \"nomad\"\ntags = [\"z\", \"a\"]\n}}\n")
    };
    let list = r#"data = "{{ range nomadServices }}{{ .Name }}={{ index .Tags 0 }};{{ end }}""#;
    let template = block("template", &format!(r#"{list}, destination = "local/list", splay = "0s""#));
    let script = format!("echo $(cat local/list) >>{}; exec sleep 3600", site.file("lists"));
    // A restart that withdrew the group's service would wait for this delay.
    site.run(
        &service("web").with(own("web") + r#"shutdown_delay = "1h""#).with_on_task(template).runs(script),
    )
    .await;
    let has = async |last: &str| {
        eventually(last, async || {
            site.words("lists").last().filter(|word| *word == last).map(drop).ok_or(site.words("lists"))
        })
        .await;
    };
    has("web=a;").await;
    site.run(&service("x").with(own("x"))).await;
    has("web=a;x=a;").await;
}

#[tokio::test]
async fn a_groups_service_stays_out_through_a_restart_until_its_check_passes() {
    let site = Site::start(1).await;
    let script = format!("echo $NOMAD_PORT_p >>{}; exec sleep 3600", site.file("ports"));
    site.run(&service("web").with(CHECK).with(r#"shutdown_delay = "1s""#).runs(script)).await;
    let web = site.until("web", "its start", |web| web.live().len() == 1).await.allocs.remove(0).id;
    site.prints(&format!("alloc restart {web}"), 0, "").await;
    let has_failed_anew = async || {
        let checks = site.get(&format!("/v1/client/allocation/{web}/checks")).await.to_string();
        (site.words("ports").len() == 2 && checks.contains("failure")).then_some(()).ok_or(checks)
    };
    eventually("the first check of the new process", has_failed_anew).await;
    assert!(site.list("/v1/service/x").await.is_empty());
    let _port = std::net::TcpListener::bind(format!("127.0.0.1:{}", site.words("ports")[0])).unwrap();
    eventually("its return", async || site.list("/v1/service/x").await.pop().ok_or("it is missing")).await;
}

#[tokio::test]
async fn a_rolling_restart_withdraws_the_groups_service_and_waits_for_its_delay() {
    let site = Site::start(1).await;
    let data = r#"data = "{{ with nomadVar `nomad/jobs` }}{{ .v }}{{ end }}""#;
    let template = block("template", &format!(r#"{data}, destination = "local/v", change_mode = "rolling""#));
    let web = service("web").with(block("service", r#"name = "x", provider = "nomad""#));
    site.put("/v1/var/nomad/jobs", json!({ "Items": { "v": "old" } })).await;
    site.deploy(
        &web.with(r#"shutdown_delay = "1h""#).with(update("max_parallel = 1")).with_on_task(template),
    )
    .await;
    assert_eq!(site.list("/v1/service/x").await.len(), 1);
    site.put("/v1/var/nomad/jobs", json!({ "Items": { "v": "new" } })).await;
    eventually("the withdrawal", async || site.list("/v1/service/x").await.pop().map_or(Ok(()), Err)).await;
    site.prints("alloc exec -i=false -job web echo still running", 0, "still running").await;
    assert_eq!(site.list("/v1/job/web/allocations").await[0]["TaskStates"]["t"]["Restarts"], 0);
}

#[tokio::test]
async fn a_second_stop_can_skip_the_delay_that_the_first_has_begun() {
    let site = Site::start(1).await;
    site.run(&service("web").with(r#"shutdown_delay = "1h""#)).await;
    site.until("web", "its start", |web| web.count("running") == 1).await;
    site.prints("job stop -detach web", 0, "").await;
    site.await_evaluations().await;
    site.prints("job stop -detach -no-shutdown-delay web", 0, "").await;
    site.until("web", "its end", |web| web.count("complete") == 1).await;
}

#[tokio::test]
async fn a_restart_starts_a_sidecar_that_has_crashed_before_the_main_task() {
    let site = Site::start(1).await;
    let (log, crash) = (site.file("log"), site.file("crash"));
    let script = format!("echo sidecar >>{log}; until rm {crash}; do sleep 0.1; done 2>/dev/null; exit 1");
    let sidecar = format!(
        "task \"sidecar\" {{\ndriver = \"raw_exec\"\n{}{}config {{\ncommand = \"/bin/sh\"\nargs = [\"-c\", {}]\n}}\n}}",
        block("lifecycle", r#"hook = "prestart", sidecar = true"#),
        block("logs", "max_files = 1, max_file_size = 1"),
        json!(script),
    );
    let patient = block("restart", r#"delay = "10m", interval = "1h", attempts = 2"#);
    site.run(&service("web").with(patient).with(sidecar)).await;
    let id = site.until("web", "its start", |seen| seen.live().len() == 1).await.allocs[0].id.clone();
    let states = async || site.get(&format!("/v1/allocation/{id}")).await["TaskStates"].take();
    eventually("the main task", || async { states().await["t"]["State"] == "running" }).await;
    site.write("crash", "");
    eventually("the crash", || async { states().await["sidecar"]["Restarts"] == 1 }).await;
    site.prints(&format!("alloc restart {id}"), 0, "").await;
    eventually("the sidecar", || async { site.words("log").len() == 2 }).await;
}
