//! `job run -attach`.

use super::once;
use crate::setups::job_file::{NEVER, block, of_type, only_on, service};
use crate::setups::site::Site;

#[tokio::test]
async fn attach_prints_what_the_task_prints_and_ends_as_it_ends() {
    let site = Site::start(1).await;
    let runs = site.file("runs");
    site.save(&once("short", format!("echo x >> {runs}; printf out; echo err >&2; exit 7")));
    for (flags, runs, hint) in [("", 1, false), ("", 1, true), (" -force", 2, false)] {
        let (exit, out, err) = site.begin(&format!("job run -attach{flags} short")).end().await;
        assert_eq!((exit, out.as_str(), site.words("runs").len()), (7, "out", runs), "{err}");
        assert!(err.contains("err\n") && err.contains("-force runs it again") == hint, "{err}");
    }

    let again = block("restart", r#"attempts = 1, delay = "10ms", mode = "fail""#);
    site.save(&of_type("batch", "twice").count(2).with(again).with(NEVER).runs("echo try; kill -9 $$"));
    let (exit, out, err) = site.begin("job run -attach twice").end().await;
    assert_eq!((exit, out), (137, "try\n".repeat(4)), "{err}");

    site.save(&of_type("sysbatch", "everywhere").runs("echo here"));
    let (exit, out, err) = site.begin("job run -attach everywhere").end().await;
    assert_eq!((exit, out.as_str()), (0, "here\n"), "{err}");
}

#[tokio::test]
async fn attach_fails_for_a_job_that_cannot_end_or_is_stopped() {
    let site = Site::start(1).await;
    site.save(&service("web"));
    site.save(&once("parent", "true").with_on_job("parameterized {}"));
    site.prints("job run -attach web", 1, "needs a batch or sysbatch job").await;
    site.prints("job run -attach parent", 1, "job dispatch -attach").await;
    site.prints("job run -attach -detach parent", 1, "exclude each other").await;
    assert!(site.list("/v1/jobs").await.is_empty());

    site.save(&once("nowhere", "true").with(only_on(9)));
    site.save(&once("long", "echo up >&2; exec sleep 3600"));
    for (job, sign, status) in [("nowhere", "no node is left", 1), ("long", "up\n", 130)] {
        let run = site.begin(&format!("job run -attach {job}"));
        run.await_error(sign).await;
        site.stop(job).await;
        let (exit, _, err) = run.end().await;
        assert!(exit == status && err.contains("stopped"), "{exit}: {err}");
    }
}

#[tokio::test]
async fn attach_prints_each_line_once_through_rotation_and_restarts_of_the_agents() {
    let mut site = Site::start(1).await;
    let script = format!("seq 200000; echo half >&2; {}; seq 200001 400000", site.gate("go"));
    site.save(&once("long", script).with_on_task(block("logs", "max_files = 4, max_file_size = 1")));
    let run = site.begin("job run -attach long");
    run.await_error("half").await;
    for agent in [0, 1] {
        site.cluster.kill(agent).unwrap();
    }
    site.write("go", "");
    for agent in [0, 1] {
        site.cluster.spawn(agent).unwrap();
    }
    let (exit, out, err) = run.end().await;
    let expected: String = (1..=400_000).map(|line| format!("{line}\n")).collect();
    assert!(exit == 0 && out == expected, "{exit}, {} of {} bytes: {err}", out.len(), expected.len());
}
