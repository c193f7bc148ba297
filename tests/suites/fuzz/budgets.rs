//! Job files, templates and policies, each in a process that gets no more memory than `docs/reference/limits.md` promises.

use std::process::Command;

use template::{Source, Template};

use crate::fuzz::harness::{Target, fuzz};
use crate::fuzz::text;

/// Set in the process that has the cap.
const CAPPED: &str = "DROVER_FUZZ_CAPPED";
/// 256 MiB, and 32 for the stacks of the test's threads.
const CAP_KIB: u32 = (256 + 32) << 10;

/// Runs the calling test again under the cap. A refused allocation aborts that process.
fn fuzz_under_the_cap(target: &Target) {
    if std::env::var_os(CAPPED).is_some() {
        assert!(Vec::<u8>::new().try_reserve(CAP_KIB as usize * 1024).is_err(), "the cap has no effect");
        return fuzz(target);
    }
    let output = Command::new("sh")
        .args(["-c", &format!("ulimit -d {CAP_KIB} && exec \"$0\" \"$@\"")])
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", "--nocapture", std::thread::current().name().unwrap()])
        .env(CAPPED, "1")
        .output()
        .unwrap();
    let said =
        [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    assert!(output.status.success() && said.contains("inputs from a corpus"), "{said}");
    println!("{said}");
}

#[test]
fn job_files() {
    let run = |input: &[u8]| {
        let options = jobspec::Options {
            given: Vec::new(),
            undeclared_is_error: false,
            files: None,
            mint: &|| [7; 16],
        };
        if let Ok(job) = jobspec::parse("fuzz.hcl", text(input), &options) {
            let job = jobspec::canonicalize(job);
            let job: Result<api::job::Job, _> = api::json::from_value(&job);
            let _ = job.map(api::job::Job::into_model);
        }
    };
    let words = &[
        "${",
        "%{ if true }",
        "for x in ",
        "dynamic \"task\" {",
        "<<EOT\n",
        "..",
        "...",
        "range(",
        "null",
        "999",
    ];
    fuzz_under_the_cap(&Target { name: "job-hcl", words, more: Some(("jobspecs", ".nomad.hcl")), run });
}

#[test]
fn templates() {
    let run = |input: &[u8]| {
        let options = template::Options {
            namespace: "default",
            region: "global",
            error_on_missing_key: false,
            denied: &[],
        };
        if let Ok(template) = Template::for_task(text(input), "", "") {
            let _ = template.render(&EmptyCluster, options);
        }
    };
    let words =
        &["{{", "}}", "{{ end }}", " | ", "$a", " | toJSON", " | split \"\"", "(", ")", "%9999999d", "999"];
    fuzz_under_the_cap(&Target { name: "template", words, more: None, run });
}

#[test]
fn policies() {
    let run = |input: &[u8]| drop(acl::Policy::parse(text(input)));
    let words =
        &["namespace \"*\" {", "variables {", "path \"a\" {", "}", "policy = ", "capabilities = [", "<<E\n"];
    fuzz_under_the_cap(&Target { name: "policy", words, more: None, run });
}

#[test]
fn sentinel_policies() {
    let run = |input: &[u8]| {
        let Ok(policy) = sentinel::Policy::parse(text(input)) else { return };
        let body = tests::job::unplaceable("web");
        let job: api::job::Job = api::json::from_value(&body["Job"]).unwrap();
        let mut subject = sentinel::Subject::default();
        subject.add("job", &job).unwrap();
        let first = policy.evaluate(&mut subject, 1_709_074_710_000_000_000);
        // An error at the limit on steps can move, because the first evaluation also compiles the patterns.
        if !first.as_ref().is_err_and(|failure| failure.report("fuzz", true).contains("Error message")) {
            assert_eq!(
                policy.evaluate(&mut subject, 1_709_074_710_000_000_000),
                first,
                "the subject has changed"
            );
        }
    };
    let words = &[
        " and ",
        " or ",
        " else ",
        "not ",
        " in ",
        " matches ",
        " is empty",
        " + ",
        " * -",
        ".a",
        "[0]",
        "[1:]",
        "()",
        "undefined",
        "null",
        "job",
        "999",
        "\\xff",
        "\nappend(l, l)\n",
        "\ns += s\n",
        "\nf(l)\n",
        "\nbreak\n",
    ];
    fuzz_under_the_cap(&Target { name: "sentinel", words, more: None, run });
}

/// Answers every question of a template at once.
struct EmptyCluster;

impl Source for EmptyCluster {
    fn environment(&self, name: &str) -> Option<String> {
        Some(name.to_owned())
    }

    fn file(&self, path: &str) -> Result<Vec<u8>, String> {
        Ok(path.into())
    }
}
