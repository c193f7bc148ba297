//! Tasks beside untidy web servers, odd files, and operators who delete logs.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use tests::eventually::eventually;

use crate::nodes::node_bad_days::{Disk, await_log};
use crate::setups::job_file::{block, of_type, service, update};
use crate::setups::site::Site;

/// Serves on a port of its own. `answer` gets a request's head, and returns a status with headers, and a body.
fn serve(answer: impl Fn(&str) -> (String, Vec<u8>) + Send + 'static) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let head: Vec<_> = BufReader::new(&stream)
                .lines()
                .map_while(Result::ok)
                .take_while(|line| !line.is_empty())
                .collect();
            let (status, body) = answer(&head.join("\n").to_lowercase());
            let head =
                format!("HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n", body.len());
            let _ = stream.write_all(&[head.as_bytes(), &body].concat());
        }
    });
    port
}

#[tokio::test]
async fn a_packed_template_in_latin_1_arrives_as_it_was_written() {
    let site = Site::start(1).await;
    std::fs::write(site.file("app.tpl"), b"caf\xe9 {{ env `NOMAD_TASK_NAME` }}").unwrap();
    let of_it = |words: &[&str]| {
        std::process::Command::new(words[0])
            .args(&words[1..])
            .current_dir(site.file(""))
            .output()
            .unwrap()
            .stdout
    };
    let (packed, sums, archive) = (
        of_it(&["gzip", "-c", "app.tpl"]),
        of_it(&["sha256sum", "app.tpl"]),
        of_it(&["tar", "cz", "app.tpl"]),
    );
    let port = serve(move |head| match head.contains("/sums") {
        true => ("200 OK".into(), sums.clone()),
        false => (
            "200 OK\r\nContent-Encoding: gzip".into(),
            if head.contains(".tgz") { &archive } else { &packed }.clone(),
        ),
    });
    let url = format!("http://127.0.0.1:{port}");
    let job = of_type("batch", "a")
        .with_on_task(format!("artifact {{\n source = \"{url}/releases%2Fapp.tpl\"\n options {{ checksum = \"file:{url}/sums\" }}\n}}"))
        .with_on_task(block("artifact", &format!(r#"source = "{url}/a.tgz", destination = "local/tree""#)))
        .with_on_task(block("template", r#"source = "local/app.tpl", destination = "local/app""#))
        .runs(format!("cmp local/app.tpl local/tree/app.tpl && cp local/app {}", site.file("got")));
    std::fs::write(site.file("a.hcl"), [b"# caf\xe9\nvariable \"v\" {}\n", job.text().as_bytes()].concat())
        .unwrap();
    site.write("vars.hcl", "v = <<EOT \r\ntext\r\nEOT");
    site.prints("job run -detach -var-file vars.hcl a.hcl", 0, "vars.hcl has Windows line ends").await;
    site.until("a", "its end", |seen| seen.count("complete") == 1).await;
    assert_eq!(std::fs::read(site.file("got")).unwrap(), b"caf\xe9 t");
}

#[tokio::test]
async fn a_check_names_its_program_and_takes_untidy_headers() {
    let site = Site::start(1).await;
    let untidy =
        format!("200 OK\r\nContent-Type : text/plain\r\nFolded: a\r\n b{}", "\r\nMany: a".repeat(120));
    let port = serve(move |head| {
        (if head.contains("user-agent: drover/") { &untidy } else { "403 No" }.into(), Vec::new())
    });
    let check = block("check", r#"type = "http", path = "/", interval = "1s", timeout = "5s""#);
    let checked = format!(
        "service {{\n provider = \"nomad\"\n address = \"127.0.0.1\"\n port = \"{port}\"\n {check} }}"
    );
    let seen = site.deploy(&service("web").with(update(r#"health_check = "checks""#)).with(checked)).await;
    assert_eq!(seen.healthy(0).len(), 1);
}

#[tokio::test]
async fn a_deleted_log_begins_again_and_a_mount_only_delays_the_removal() {
    let site = Site::start(1).await;
    site.run(&service("a").runs("while :; do echo line; sleep 0.2; done")).await;
    let id = site.until("a", "its start", |seen| seen.count("running") == 1).await.allocs[0].id.clone();
    let root = site.cluster.data_dir(1).join("alloc").join(&id);
    let has_output = async || {
        site.command(&format!("alloc logs {id}")).await.1.starts_with("line").then_some(()).ok_or("none")
    };
    eventually("output", has_output).await;
    std::fs::remove_file(root.join("alloc/logs/t.stdout.0")).unwrap();
    eventually("new output", has_output).await;

    let Some(mounted) = Disk::at(root.join("alloc/data/mounted")) else { return };
    site.stop("a").await;
    site.until("a", "its end", |seen| seen.count("complete") == 1).await;
    assert!(site.cluster.get(0, &format!("/v1/client/allocation/{id}/gc")).await.is_err());
    await_log(&site, 1, "cannot remove all of the allocation directory").await;
    assert!(!root.join("alloc/logs").exists() && !root.join("t").exists());
    drop(mounted);
    eventually("the removal", async || (!root.exists()).then_some(()).ok_or("it is there")).await;
}
