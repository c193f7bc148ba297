//! Tests of the parser, with the whole tree of commands, against Nomad's behaviour.

use super::root;
use commands::args::{Flags, Found, General, Refusal, help, parse};
use commands::definition::Command;
use std::ffi::OsString;

fn split(line: &str) -> impl Iterator<Item = OsString> {
    line.split_whitespace().map(|word| OsString::from(if word == "''" { "" } else { word }))
}

/// Parses a valid line into the arguments of its command.
pub(crate) fn parsed<A: Flags>(line: &str) -> A {
    parse(&root(), split(line)).expect(line).line.read()
}

fn refused(line: &str) -> Refusal {
    parse(&root(), split(line)).map(drop).expect_err(line)
}

/// Every command and group below the root, each before its subcommands.
pub(super) fn all_commands(root: &Command) -> Vec<Found<'_>> {
    let mut all = Vec::new();
    for command in &root.subcommands {
        let own = Found { command, path: Vec::new(), rest: Vec::new() };
        for mut found in [own].into_iter().chain(all_commands(command)) {
            found.path.insert(0, command.name);
            all.push(found);
        }
    }
    all
}

/// Splits a line as a shell does that knows only single quotes.
fn shell_words(line: &str) -> Vec<OsString> {
    let mut quoted = false;
    let ends_a_word = |letter| {
        quoted ^= letter == '\'';
        letter == ' ' && !quoted
    };
    line.split(ends_a_word).map(|word| word.replace('\'', "").into()).collect()
}

#[test]
fn every_command_has_an_example_that_parses() {
    let root = root();
    let mut faults = Vec::new();
    for found in all_commands(&root) {
        let Some(example) = help::example(&found) else { continue };
        assert!(help::text(&found).contains(&format!("\nExample:\n\n  {example}\n")), "{example}");
        let has_options = !help::own_and_general(found.command).0.is_empty();
        match parse(&root, shell_words(&example).into_iter().skip(1)) {
            Err(refusal) => faults.push(format!("{example}: {}", refusal.stderr)),
            Ok(_) if has_options && found.command.example.is_empty() => {
                faults.push(format!("{example}: the definition sets no example"));
            }
            Ok(invocation) => assert!(std::ptr::eq(invocation.command, found.command), "{example}"),
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn a_mistyped_command_gets_an_error_and_a_suggestion() {
    for (line, meant, exit) in [
        ("job statsu", "job status", 1),
        ("job rnu", "job run", 1),
        ("job hist", "job history", 1),
        ("job list", "job status", 1),
        ("var ls", "var list", 1),
        ("job help", "job -help", 1),
        ("job why", "alloc why", 1),
        ("operator raft list-peer", "operator raft list-peers", 1),
        ("jobs", "job", 127),
        ("Node", "node", 127),
        ("vlaidate", "validate", 127),
        ("drain", "node drain", 127),
        ("restart", "job restart\" or \"drover alloc restart", 127),
    ] {
        let refusal = refused(line);
        let error = format!("Unknown command \"drover {line}\". Did you mean \"drover {meant}\"?\n");
        assert_eq!((refusal.stderr, refusal.exit), (error, exit));
        assert!(refusal.stdout.starts_with("Usage: drover"), "{line}");
    }
    let namespace = |line| parsed::<General>(line).namespace;
    assert_eq!(namespace("job stop a -namespace dev b").as_deref(), Some("dev"));
    assert_eq!(namespace("job stop a -- -namespace=dev"), None);
    assert_eq!(
        (refused("alloc exec -bogus 1234 psql -h db").exit, refused("alloc exec -task t -h").exit),
        (1, 0)
    );
    assert_eq!(refused("job frobnicate").for_terminal, "Unknown command \"drover job frobnicate\".\n");
    assert_eq!(
        refused("job run -detatch x").stderr,
        "flag provided but not defined: -detatch\nDid you mean -detach?\n"
    );
}

#[test]
fn every_command_has_a_sound_table_and_a_unique_name() {
    fn check(command: &Command) {
        assert_eq!(command.faults(), [""; 0], "{}", command.name);
        let mut names = std::collections::BTreeSet::new();
        for subcommand in &command.subcommands {
            assert!(names.insert(subcommand.name), "{} is listed twice", subcommand.name);
            check(subcommand);
        }
    }
    check(&root());
}

#[test]
fn usage_errors_match_go_and_nomad() {
    for (words, stderr, exit) in [
        ("job run -nosuch", "flag provided but not defined: -nosuch\n", 1),
        ("job run --nosuch=1 x", "flag provided but not defined: -nosuch\n", 1),
        ("job run -detach=maybe x", "invalid boolean value \"maybe\" for -detach: parse error\n", 1),
        ("job run -eval-priority=x x", "invalid value \"x\" for flag -eval-priority: parse error\n", 1),
        ("job run -check-index", "flag needs an argument: -check-index\n", 1),
        ("job run ---x", "bad flag syntax: ---x\n", 1),
    ] {
        let refusal = refused(words);
        assert_eq!((refusal.stderr.as_str(), refusal.exit), (stderr, exit), "{words}");
        assert!(refusal.stdout.starts_with("Usage: drover job run [options] <path>\n"), "{}", refusal.stdout);
    }
    for (words, stderr) in [
        (
            "job run",
            "This command takes one argument: <path>\nFor additional help try 'drover job run -help'\n",
        ),
        (
            "job status a b",
            "This command takes either no arguments or one: <job>\nFor additional help try 'drover status -help'\n",
        ),
        (
            "stop",
            "This command takes at least one argument: <job>\nFor additional help try 'drover job stop -help'\n",
        ),
        (
            "node status a -json b",
            "This command takes either one or no arguments\nFor additional help try 'drover node status -help'\n",
        ),
        ("alloc logs", "An allocation ID is required\nFor additional help try 'drover alloc logs -help'\n"),
        (
            "alloc logs -job a b c",
            "This command takes one or two arguments\nFor additional help try 'drover alloc logs -help'\n",
        ),
        (
            "server members x",
            "This command takes no arguments\nFor additional help try 'drover server members -help'\n",
        ),
        ("operator raft info", "drover operator raft info is not supported yet\n"),
    ] {
        let refusal = refused(words);
        assert_eq!(
            (refusal.stderr.as_str(), refusal.exit, refusal.stdout.as_str()),
            (stderr, 1, ""),
            "{words}"
        );
    }
    // Status 1 of a plan means that it would change something.
    for words in ["job plan", "plan -nosuch x"] {
        assert_eq!(refused(words).exit, 255, "{words}");
    }
    assert_eq!(refused("job plan -help").exit, 0);
    assert!(refused("-address=x job status").stderr.starts_with("Invalid flags before the subcommand"));
}

#[test]
fn invalid_values_report_go_parser_errors() {
    for (words, stderr) in [
        (
            "operator scheduler set-config -pause-eval-broker maybe",
            "invalid value \"maybe\" for flag -pause-eval-broker: strconv.ParseBool: parsing \"maybe\": invalid syntax\n",
        ),
        (
            "operator autopilot set-config -max-trailing-logs=-1",
            "invalid value \"-1\" for flag -max-trailing-logs: strconv.ParseUint: parsing \"-1\": invalid syntax\n",
        ),
        (
            "operator autopilot set-config -last-contact-threshold 5",
            "invalid value \"5\" for flag -last-contact-threshold: time: missing unit in duration \"5\"\n",
        ),
        ("service info -per-page x web", "invalid value \"x\" for flag -per-page: parse error\n"),
    ] {
        assert_eq!(refused(words).stderr, stderr, "{words}");
    }
}

#[test]
fn arity_errors_match_nomad() {
    for (words, sentence, exit) in [
        ("job scale x", "Command requires at least two arguments and no more than three\n", 1),
        (
            "system gc x",
            "This command takes no arguments\nFor additional help try 'drover system gc -help'\n",
            0,
        ),
        (
            "node pool delete",
            "This command takes one argument: <node-pool>\nFor additional help try 'drover node pool delete -help'\n",
            1,
        ),
        (
            "var lock a",
            "Not enough arguments (expected >2, got 1)\nFor additional help try 'drover var lock -help'\n",
            1,
        ),
    ] {
        let refusal = refused(words);
        assert_eq!((refusal.stderr.as_str(), refusal.exit), (sentence, exit), "{words}");
    }
}

#[test]
fn help_goes_to_standard_output() {
    for (words, usage, exit) in [
        ("", "Usage: drover [-version] [-help] [-autocomplete-(un)install] <command> [args]\n", 127),
        (
            "frobnicate",
            "Usage: drover [-version] [-help] [-autocomplete-(un)install] <command> [args]\n",
            127,
        ),
        ("-help", "Usage: drover [-version] [-help] [-autocomplete-(un)install] <command> [args]\n", 0),
        ("job", "Usage: drover job <subcommand> [options] [args]\n", 1),
        ("job frobnicate", "Usage: drover job <subcommand> [options] [args]\n", 1),
        ("job -h", "Usage: drover job <subcommand> [options] [args]\n", 0),
        ("job run --help", "Usage: drover job run [options] <path>\n", 0),
        ("job run x -h", "Usage: drover job run [options] <path>\n", 0),
        ("operator raft", "Usage: drover operator raft <subcommand> [options]\n", 1),
    ] {
        let refusal = refused(words);
        assert!(refusal.stdout.starts_with(usage), "{words}: {}", refusal.stdout);
        assert_eq!((refusal.exit, refusal.stderr.as_str()), (exit, ""), "{words}");
    }
    let text = refused("job run -h").stdout;
    let parts = [
        "\n  Run a new job",
        "\nExample:\n",
        "\nOptions:\n",
        "\n  -detach\n",
        "\nGeneral Options:\n\n  -address=<addr>\n    The address",
    ];
    let places = parts.map(|part| text.find(part).unwrap_or_else(|| panic!("{part:?} in {text}")));
    assert!(places.is_sorted(), "{text}");
    assert!(text.lines().all(|l| l.len() <= 80), "{text}");
    assert!(!refused("-h").stdout.contains("supervisor"));
}

#[test]
fn aliases_resolve_to_their_commands() {
    let root = root();
    let invocation = |line| parse(&root, split(line)).expect(line);
    for (alias, line) in [
        ("-v", "version"),
        ("-version", "version"),
        ("--version", "version x"),
        ("node-status", "node status"),
        ("alloc-status a", "alloc status a"),
        ("logs a b", "alloc logs a b"),
        ("inspect -version 3 a", "job inspect a"),
        ("server-members", "server members"),
    ] {
        assert!(std::ptr::eq(invocation(alias).command, invocation(line).command), "{alias}");
    }
    for (line, name) in [
        ("operator raft list-peers -stale", "list-peers"),
        ("status a b", "status"),
        ("demo -exit", "demo"),
        ("monitor export", "export"),
    ] {
        assert_eq!(invocation(line).command.name, name);
    }
    let warning = invocation("server-members -verbose").warning.unwrap();
    assert!(warning.starts_with("WARNING! The \"drover server-members\" command is deprecated."));
    assert_eq!(invocation("server members").warning, None);
}

#[test]
fn flags_win_over_the_environment() {
    let environment = |name: &str| match name {
        "NOMAD_ADDR" => Some("http://env".to_owned()),
        "NOMAD_TOKEN" => Some("secret".to_owned()),
        "NO_COLOR" => Some("1".to_owned()),
        _ => None,
    };
    let general =
        General { address: Some(String::new()), region: Some("r".to_owned()), ..General::default() };
    let connection = general.connection(environment);
    assert_eq!((connection.address.as_str(), connection.region.as_str()), ("http://env", "r"));
    assert_eq!((connection.token.as_str(), connection.namespace.as_str()), ("secret", ""));
    assert!(!format!("{connection:?}").contains("secret"));
    assert!(
        !general.color(true, environment) && general.color(true, |_| None) && !general.color(false, |_| None)
    );
    let forced = General { force_color: true, ..General::default() };
    assert!(forced.color(false, environment));
    assert!(!General { no_color: true, ..forced }.color(true, |_| None));
}

#[test]
fn random_lines_never_panic() {
    let words = [
        "job",
        "run",
        "status",
        "-",
        "--",
        "-h",
        "-address",
        "-var=a",
        "--detach=x",
        "-n",
        "=",
        "-=",
        "",
        "é",
        "agent",
        "alloc",
        "logs",
        "-eval-priority",
        "9999999999999",
        "supervisor",
        "-t={{",
        "version",
        "-meta",
        "operator",
        "raft",
    ];
    let mint = runtime::Mint::seeded(11);
    for _ in 0..1_000 {
        let line: Vec<OsString> =
            (0..mint.below(6)).map(|_| words[mint.below(words.len() as u64) as usize].into()).collect();
        match parse(&root(), line.clone()) {
            Ok(_) => {}
            Err(refusal) => assert!(!(refusal.stdout.is_empty() && refusal.stderr.is_empty()), "{line:?}"),
        }
    }
}
