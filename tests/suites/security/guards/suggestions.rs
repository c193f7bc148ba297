//! A name that a team has chosen stays one word in each command that Drover suggests, and is no flag there.

use std::collections::BTreeSet;
use std::process::Command;

use model::condition::ConditionKind;
use regex::Regex;
use serde_json::json;
use stories::{Transcript, transcript};

use super::{accepted, job};
use crate::setups::agent::Agent;
use crate::setups::seen::text;
use crate::ui::hosts::{has_condition, shop, site_with_ingress, store_certificate};

/// Every hostile name has this in it.
const MARK: &str = "PWNED";
/// A shell would run these if they were not quoted. They have no white space, at which a story splits its words.
const NAMES: [&str; 2] = ["-x;touch${IFS}PWNED'\"$(id)*", "--PWNED`id`\\'%s\u{1b}c\u{202e}"];

/// Between them, these lead to each kind of condition that the servers find in a job or a node.
const STORIES: &[&str] = &[
    "node n1, job a, wait 5, oom a 0, wait 5, loop a 0, wait 45",
    "node n1 ports, job a checked count=2, wait 8, hang a 0, wait 35, job b type=batch checked, wait 2, readdress n1, wait 5",
    "node n1, job a run=crash restarts=1 reschedule=never, job b type=batch periodic run=crash reschedule=never, wait 45",
    "node n1, job a count=2 reschedule=never, wait 8, crash a 0, wait 5, skew n1 7200, fill n1, unplug n1, wait 5",
    "node n1, job a, wait 5, job a canary=1 release=1 deadline=600, wait 8, pause a, wait 2",
    "node n1, job a rolling, wait 5, lose-secret a, wait 35, driver-off n1, wait 35",
    "node n1, jam n1, job a deadline=600, job b needs=a, wait 35, stop a, wait 5",
    "node n1 disk=dynamic, job a host protected, wait 5, hold a 0, wait 3, heal, wait 5, die n1, wait 20",
    "node n1 disk, job a host protected, wait 5, drain n1 3600, wait 5, silence n1, wait 20",
    "node n1, node n2, job a lost_after=900, wait 5, clone n2, wait 5, silence n1, silence n2, wait 20",
    "node n1 ports, node n2 ports, node n3 ports, job a count=3 checked distinct_hosts protected, wait 8, silence n3, wait 10, \
     job a count=3 checked distinct_hosts protected release=1 deadline=600, wait 40",
    "controller up, volume v single-node-writer, node n1 csi, job a volume=v:single-node-writer, wait 10, save, \
     node n2 csi, job a volume=v:single-node-writer release=1 avoid=n1, wait 15, silence n2, restore, wait 40, \
     back n2, wait 20, ineligible n1",
    "controller up, volume v single-node-writer, node n1 csi, break attach, job a volume=v:single-node-writer deadline=600, wait 65",
];

/// The kinds that take a real fault of a machine, a key, a token or another region. No job's id is in their commands,
/// and the suite `arch` checks how those are written.
const NOT_PROVOKED: &[ConditionKind] = {
    use ConditionKind::*;
    &[
        Unreachable,
        FileDamaged,
        Lagging,
        NetworkBroken,
        ContainersRefused,
        VolumeMissing,
        LogsStuck,
        UpstreamFails,
        LaunchSkipped,
        Blocked,
        AwaitsDisk,
        DiskLost,
        FilesUnkept,
        VolumeWaits,
        BadCertificate,
        RequestsFail,
        IngressFails,
        MachineRefused,
        RenewalFailed,
        TokenRefused,
        BackupFailed,
        NoRootKeys,
        KeyUnreadable,
        KeyChanged,
        KeysDiffer,
        VariablesUnreadable,
        ReplicationFailed,
        ReplicationWaits,
        DiskFilling,
        MountsUnsafe,
        CertificateExpires,
        TokenExpires,
        IngressOutdated,
        WebhookFails,
        AuditLogUnbounded,
    ]
};

#[tokio::test]
async fn a_shell_takes_a_hostile_name_for_one_argument() {
    for name in NAMES {
        let mut told = in_stories(name);
        told.extend(of_hosts(name).await);
        let is_seen = |kind: &ConditionKind| told.iter().any(|(told, _)| *told == Some(*kind));
        let unseen = Vec::from_iter(
            ConditionKind::ALL.iter().filter(|kind| !is_seen(kind) && !NOT_PROVOKED.contains(kind)),
        );
        assert!(unseen.is_empty(), "nothing has led to {unseen:?}");
        let suggested: BTreeSet<_> = told.iter().flat_map(|(_, text)| commands(text)).collect();
        let named = Vec::from_iter(suggested.iter().filter(|command| has_name_as_argument(command, name)));
        for verb in [
            "job acknowledge --",
            "job acknowledge -namespace",
            "job proceed",
            "job revert",
            "job eval",
            "node reclaim",
            "node eligibility",
        ] {
            assert!(named.iter().any(|command| command.contains(verb)), "no {verb} in {named:#?}");
        }
    }

    let agent = Agent::with_node(&["-dev"], "");
    for name in NAMES.into_iter().chain(["PWNED\nid\n"]) {
        for (text, verb) in in_hints_and_errors(&agent, name) {
            let suggested = commands(&text).into_iter().find(|command| command.contains(verb));
            let suggested = suggested.unwrap_or_else(|| panic!("no {verb:?} in {text}"));
            assert!(has_name_as_argument(&suggested, name), "{suggested}");
        }
        // The command line must agree with the shell about what the name is.
        let history = model::shell::drover("job history").argument(name).to_string();
        let program =
            format!("drover() {{ NOMAD_ADDR={} {} \"$@\"; }}", agent.address, tests::bin().display());
        assert!(shell(&format!("{program}; {history}")).contains("Version"), "{history}");
    }
}

/// What the servers tell of the stories' jobs and nodes, whose names begin with this one.
fn in_stories(name: &str) -> Transcript {
    let plain_name = Regex::new(r"([ =])(a|b|n\d)\b").unwrap();
    let hostile = |found: &regex::Captures<'_>| format!("{}{name}{}", &found[1], &found[2]);
    STORIES
        .iter()
        .flat_map(|story| transcript(&plain_name.replace_all(story, hostile).replace(", ", "\n")))
        .collect()
}

/// The conditions of the ingress's hosts for a job of this name.
async fn of_hosts(name: &str) -> Transcript {
    let (site, directory) = site_with_ingress().await;
    let run = async |tags: &[&str]| {
        let mut job = shop(tags);
        job["Job"]["ID"] = json!(name);
        site.put("/v1/jobs", job).await;
    };
    run(&["https=www.shop.test"]).await;
    store_certificate(&site, &directory).await;
    run(&["https=new.shop.test", "https=bank.test"]).await;
    let kinds = [
        ("www.shop.test", ConditionKind::HostDropped),
        ("new.shop.test", ConditionKind::OrderFailed),
        ("bank.test", ConditionKind::HostRefused),
    ];
    let mut told = Transcript::new();
    for (host, kind) in kinds {
        let hosts = has_condition(&site, host, kind.as_str()).await;
        let all = hosts.as_array().unwrap().iter().flat_map(|one| one["Conditions"].as_array().unwrap());
        told.extend(
            all.filter(|one| one["Kind"] == kind.as_str()).map(|one| (Some(kind), text(&one["Reason"]))),
        );
    }
    told
}

/// What the command line prints about a job of this name, each with the words of the command that it suggests.
fn in_hints_and_errors(agent: &Agent, name: &str) -> Vec<(String, &'static str)> {
    let printed = |words: &str, last: &[&str]| {
        let done = agent.run(&[&Vec::from_iter(words.split(' ')), last].concat());
        done.text() + &done.errors()
    };
    let unplaceable = |id: &str, kind| {
        let mut job = job(id, kind, "true");
        job["Job"]["Datacenters"] = json!(["nowhere"]);
        job
    };
    let waiting = unplaceable(name, "service");
    agent.file(name, &waiting.to_string());
    let plan = printed("job plan -json --", &[name]);
    accepted(agent, "/v1/jobs", &waiting);

    let parent_id = format!("{name}a");
    let mut parent = unplaceable(&parent_id, "batch");
    parent["Job"]["ParameterizedJob"] = json!({});
    accepted(agent, "/v1/jobs", &parent);
    agent.run(&["job", "dispatch", "-detach", "--", &parent_id]).ok();
    vec![
        (plan, "job run"),
        (printed("job revert --", &[name, "0"]), "job history"),
        (printed("alloc status --", &[name]), "job allocs"),
        (printed("job wait -timeout=1s --", &[name]), "job explain"),
        (printed("job stop -detach --", &[&parent_id]), "job stop"),
    ]
}

/// The commands in a text. Each ends at the mark that has opened it, or else with its line.
fn commands(text: &str) -> Vec<String> {
    let command = Regex::new(r#"`(drover [^`]*)`|"(drover [^"]*)"|(?m)(drover .*)$"#).unwrap();
    let found = command.captures_iter(text).filter_map(|found| found.iter().skip(1).flatten().next());
    found.map(|command| command.as_str().to_owned()).collect()
}

/// Has a shell split the command. Returns whether a word is `name`, with the suffix that tells its job or node from others.
fn has_name_as_argument(command: &str, name: &str) -> bool {
    assert!(command.is_ascii() && !command.contains(char::is_control), "{command:?}");
    let split = shell(&format!("drover() {{ printf '%s\\0' \"$@\"; }}; {command}"));
    let words = Vec::from_iter(split.split_terminator('\0'));
    let end_of_flags = words.iter().position(|word| *word == "--").unwrap_or(words.len());
    let named = Vec::from_iter(words.iter().enumerate().filter(|(_, word)| word.contains(MARK)));
    for (at, word) in &named {
        assert!(word.starts_with(name), "{command} has the word {word:?}");
        assert!(!word.starts_with('-') || *at > end_of_flags, "{command} has the flag {word:?}");
    }
    assert_eq!(named.len(), command.matches(MARK).count(), "{command} is {words:?}");
    !named.is_empty()
}

/// What `sh` prints for a script, which must succeed and make no file.
fn shell(script: &str) -> String {
    let dir = tempfile::tempdir().unwrap();
    let output = Command::new("sh").args(["-c", script]).current_dir(dir.path()).output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{script}: {output:?}");
    assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0, "{script} has made a file");
    String::from_utf8(output.stdout).unwrap()
}
