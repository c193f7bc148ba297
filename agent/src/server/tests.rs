//! Holds the defaults that the manual states against those with which a server runs.

use super::*;

const MANUAL: &str = include_str!("../../../docs/reference/configuration.md");
/// The state stores 0 for its default.
const STORED_AS_ZERO: &str = "job_tracked_versions";

/// The block, the key, the number and the unit of each default such as `100` or `"5m"`.
fn stated_defaults() -> Vec<(&'static str, &'static str, u128, &'static str)> {
    let (mut block, mut stated) = ("", Vec::new());
    for line in MANUAL.lines() {
        block = line.strip_prefix("### ").unwrap_or(block);
        if let ["| ", key, " | ", default, ..] = line.split('`').collect::<Vec<_>>()[..]
            && ["server", "server.search", "autopilot"].contains(&block)
        {
            let default = default.trim_matches('"');
            let unit = default.trim_start_matches(|letter: char| letter.is_ascii_digit());
            if let Ok(number @ 1..) = default[..default.len() - unit.len()].parse() {
                stated.push((block, key, number, unit));
            }
        }
    }
    stated
}

/// The numbers in the options of a server with this configuration.
fn numbers_in_force(text: &str) -> Vec<u128> {
    let config = Config { dev_mode: true, ..config::parse(text, "test.hcl".as_ref()).unwrap() };
    let [http_advertise, rpc_advertise, serf_advertise] = Default::default();
    let addresses =
        Addresses { http: Vec::new(), rpc: None, serf: None, http_advertise, rpc_advertise, serf_advertise };
    let (data_dir, local) = (DataDir::open(&config).unwrap(), Arc::new(Local::new(&config)));
    let Options {
        raft,
        limits,
        scheduler,
        autopilot,
        root_keys,
        heartbeats,
        gc,
        gc_interval_ms,
        token_gc_ns,
        ..
    } = options(&config, &data_dir, &addresses, &transport::Transport::default(), local);
    let raft = [
        raft.heartbeat_ms,
        raft.election_min_ms,
        raft.election_max_ms,
        raft.snapshot_after_entries,
        raft.keep_entries,
    ];
    let shown = format!(
        "{:?}",
        (raft, limits, scheduler, autopilot, root_keys, heartbeats, gc, gc_interval_ms, token_gc_ns)
    );
    shown.split(|letter: char| !letter.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

/// Whatever the unit of an option is, twice the true default doubles it.
#[test]
fn a_server_runs_with_the_defaults_that_the_manual_states() {
    let (usual, mut checked) = (numbers_in_force(""), 0);
    for (block, key, number, unit) in
        stated_defaults().into_iter().filter(|(_, key, ..)| *key != STORED_AS_ZERO)
    {
        let value =
            if unit.is_empty() { (2 * number).to_string() } else { format!("\"{}{unit}\"", 2 * number) };
        let text =
            block.rsplit('.').fold(format!("{key} = {value}"), |inner, name| format!("{name} {{ {inner} }}"));
        for (before, after) in
            usual.iter().zip(numbers_in_force(&text)).filter(|(before, after)| *before != after)
        {
            assert_eq!(2 * before, after, "the default of {block}.{key} is not {number}{unit}");
            checked += 1;
        }
    }
    assert!(checked >= 15, "only {checked} defaults were checked; has the manual's table changed?");
}
