//! Adds the next step to the parser's errors, whose own sentences are Nomad's.

use jobspec::{BlockOutline, Diagnostic, Diagnostics};

const HINTS_MAX: usize = 5;
const HOMES_MAX: usize = 3;
/// The options that most tasks have.
const OF_DRIVER: [&str; 10] = [
    "args",
    "command",
    "entrypoint",
    "image",
    "hostname",
    "labels",
    "network_mode",
    "privileged",
    "volumes",
    "work_dir",
];

/// Each hint, after a line feed.
pub(super) fn lines(name: &str, text: &str, diagnostics: &Diagnostics) -> String {
    let has_line = |start: &str| text.lines().any(|line| line.starts_with(start));
    let formats = [
        ("services:", "a Compose file"),
        ("apiVersion:", "a Kubernetes manifest"),
        ("FROM ", "a Dockerfile"),
    ];
    if let Some((_, format)) = formats.iter().find(|(start, _)| has_line(start))
        && !text.contains("job \"")
    {
        return format!(
            "\nHint: this looks like {format}, but Drover reads job files in HCL. \"drover job init\" writes one to begin with."
        );
    }
    let mut hints =
        Vec::from_iter(diagnostics.list.iter().take(HINTS_MAX).filter_map(|one| hint(name, text, one)));
    hints.dedup();
    hints.iter().map(|hint| format!("\nHint: {hint}.")).collect()
}

/// At a terminal, leaves out what Nomad's words have only for scripts: an empty place, and a link to its manual.
pub(super) fn for_person(error: impl std::fmt::Display) -> String {
    let text = error.to_string();
    if !std::io::IsTerminal::is_terminal(&std::io::stderr()) {
        return text;
    }
    let lines = text.lines().map(|line| line.split("; see https://").next().unwrap_or(line));
    Vec::from_iter(lines.map(|line| line.strip_prefix("<nil>: ").unwrap_or(line))).join("\n")
}

fn hint(name: &str, text: &str, diagnostic: &Diagnostic) -> Option<String> {
    let subject = diagnostic.subject.as_ref().filter(|subject| subject.file == name)?;
    let (before, rest) = text.split_at_checked(subject.start.byte)?;
    if ["Unsupported argument", "Unsupported block type"].contains(&diagnostic.summary.as_str()) {
        return of_unknown_key(
            text.get(subject.start.byte..subject.end.byte)?,
            diagnostic.detail.contains("Did you mean to define"),
        );
    }
    if before.ends_with("var") && diagnostic.summary == "Unsupported attribute" {
        return Some(format!(
            "declare it above the job, as variable {:?} {{ default = \"value\" }}",
            text.get(subject.start.byte + 1..subject.end.byte)?
        ));
    }
    let key = before.trim_end_matches('"').trim_end().strip_suffix('=')?.trim_end();
    let key = key.rsplit(|letter: char| !letter.is_alphanumeric() && letter != '_').next()?;
    let value = rest.trim_start_matches('"').split(['"', '\n', ' ']).next()?;
    Some(match key {
        _ if !diagnostic.summary.starts_with("Unsuitable") => return None,
        "memory" | "memory_max" | "size" | "max_file_size" => format!(
            "{key} is a whole number of MB without a unit, as in {key} = {}",
            megabytes(value).unwrap_or(512)
        ),
        "static" | "to" => {
            "static is the number of the port on the node, and to is that in the container".to_owned()
        }
        "env" => "write env { NAME = \"value\" }".to_owned(),
        "cpu" => {
            "cpu is a whole number of MHz, as in cpu = 500, and cores = 1 reserves a whole core".to_owned()
        }
        _ if diagnostic.detail.contains("duration") => {
            format!("write {key} with the unit s, m or h, as in \"30s\" or \"48h\"")
        }
        _ if diagnostic.detail.contains("list of") => {
            format!("a list has brackets, as in {key} = [{value:?}]")
        }
        _ => return None,
    })
}

/// `is_in_place` is true for a block that is written as an argument, or the reverse.
fn of_unknown_key(key: &str, is_in_place: bool) -> Option<String> {
    let mut homes = Vec::new();
    find_homes(key, &jobspec::outline(), "job", &mut homes);
    homes.extend(OF_DRIVER.contains(&key).then(|| "job.group.task.config".to_owned()));
    // Blocks that only repeat others would hide the usual place.
    let repeats = |home: &str| {
        ["job.task", "sidecar_task", "resources.network"]
            .iter()
            .any(|part| format!("{home}.{key}").contains(part))
    };
    homes.retain(|home| !is_in_place && !repeats(home));
    sorting::SliceOrder::order_by_key(&mut homes[..], |home| home.matches('.').count());
    match mistakes::foreign_word(key) {
        Some(advice) if homes.is_empty() || ["expose", "depends_on"].contains(&key) => {
            Some(format!("for {key}, {advice}"))
        }
        _ if is_in_place && key == "config" => Some("write config { without an equals sign".to_owned()),
        _ if homes.is_empty() => None,
        _ => Some(format!("{key} belongs in the block {}", homes[..homes.len().min(HOMES_MAX)].join(" or "))),
    }
}

fn find_homes(name: &str, block: &BlockOutline, path: &str, homes: &mut Vec<String>) {
    for key in &block.keys {
        homes.extend((key.name == name).then(|| path.to_owned()));
        if let Some(inner) = &key.block {
            find_homes(name, inner, &format!("{path}.{}", key.name), homes);
        }
    }
}

/// Of a size such as `512Mi` or `1.5g`.
fn megabytes(size: &str) -> Option<u64> {
    let (number, unit) = size.split_at(size.find(['m', 'M', 'g', 'G'])?);
    Some((number.parse::<f64>().ok()? * if unit.starts_with(['g', 'G']) { 1024.0 } else { 1.0 }) as u64)
}
